package archive

import (
	"bytes"
	"fmt"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// discard removes records that cannot be decoded, given their numbers, and notes a gap for each. The index entries of
// a record are derived from its content, so discard has to search for them.
func (a *Archive) discard(damaged map[uint64]bool) error {
	if len(damaged) == 0 {
		return nil
	}
	a.cfg.Logger.Error("discarding damaged records of the archive: check the disk", "file", a.file.path, "records", len(damaged))
	times := make(map[uint64]time.Time)
	err := a.file.update(func(t *txn) error {
		var indexKeys, linkKeys [][]byte
		for key, value := range t.from(bucketIndex, nil, nil) {
			if number := decodeNumber(entry(value).number()); damaged[number] {
				indexKeys = append(indexKeys, bytes.Clone(key))
				times[number] = position(key[len(seriesID{}):]).time()
			}
		}
		for key := range t.from(bucketLinks, nil, nil) {
			if damaged[decodeNumber(key[len(key)-8:])] {
				linkKeys = append(linkKeys, bytes.Clone(key))
			}
		}
		for _, key := range indexKeys {
			t.delete(bucketIndex, key)
		}
		for _, key := range linkKeys {
			t.delete(bucketLinks, key)
		}
		for number := range damaged {
			t.delete(bucketLog, encodeNumber(number))
		}
		return nil
	})
	for number, at := range times {
		a.SetGap(history.Gap{ID: fmt.Sprint("damaged ", number), From: at.Add(-time.Second), To: at.Add(time.Second)})
	}
	a.outdated.Store(true) // The recent history may still have the records.
	return err
}
