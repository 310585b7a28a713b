package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/yacron2/yacron2/internal/timing"
)

// recoveredWAL is what the previous agent wrote to the log after its last commit.
type recoveredWAL struct {
	id        string // empty if the previous agent stopped cleanly, or had no log
	committed uint64 // the sequence number of the last entry that the database includes

	entries  []walEntry // follow the commit without a gap
	end      int64      // the offset after the last of these entries
	afterGap []walEntry // intact entries that follow a missing entry

	damage    string    // describes how synced entries were lost; empty if none were
	lostUntil time.Time // the time of the newest lost entry; zero if it is unknown
}

// readWAL reads the log that belongs to a database.
func readWAL(tx *bolt.Tx, path string) (*recoveredWAL, error) {
	meta := bucket(tx, bucketMeta)
	log := &recoveredWAL{id: string(meta.Get(keyWAL)), committed: decodeNumber(meta.Get(keyWALSequence))}
	if log.id == "" {
		return log, nil
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		log.damage = "the file is missing"
		return log, nil
	} else if err != nil {
		return nil, err
	}
	log.parse(text)

	switch reserved := decodeNumber(meta.Get(keyWALReserved)); {
	case uint64(len(text)) < reserved:
		log.damage = "the file was truncated"
	case len(text) == 0 && string(meta.Get(keyFormat)) == formatWithWAL && log.committed > 1:
		log.damage = "the file was emptied" // Version 0.6 reserves nothing, and its first entry has the number 2.
	case reserved > 0 && text[0] != '\n':
		log.damage = "the beginning of the file was overwritten"
	case slices.ContainsFunc(log.afterGap, log.provesLoss):
		log.damage = "an entry in the middle cannot be read"
		for _, e := range log.afterGap {
			log.lostUntil = timing.Later(log.lostUntil, e.Alive)
		}
	}
	return log, nil
}

// parse collects the intact entries that the database does not include. The file can also contain older entries.
func (l *recoveredWAL) parse(text []byte) {
	var offset int64
	for line := range bytes.Lines(bytes.TrimRight(text, "\x00")) {
		offset += int64(len(line))
		e, intact := decodeEntry(bytes.TrimSuffix(line, []byte("\n")))
		switch {
		case !intact || e.Log != l.id || e.Sequence <= l.last():
		case e.Sequence == l.last()+1:
			l.entries = append(l.entries, e)
			l.end = offset
		default:
			l.afterGap = append(l.afterGap, e)
		}
	}
}

// last returns the sequence number up to which no entry is missing.
func (l *recoveredWAL) last() uint64 { return l.committed + uint64(len(l.entries)) }

// provesLoss reports whether an entry after the gap shows that the missing entry had been synced. Otherwise the gap is
// a torn tail: a power failure can leave any part of the unsynced entries, and no local job has started because of them.
// An entry of version 0.6 does not say what was synced, so a loss must be assumed.
func (l *recoveredWAL) provesLoss(e walEntry) bool { return e.Synced == nil || *e.Synced > l.last() }

// canContinue reports whether new entries may follow the recovered entries. After a gap, an old entry could be mistaken
// for the successor of a new one.
func (l *recoveredWAL) canContinue() bool {
	return l.id != "" && l.damage == "" && len(l.afterGap) == 0
}

// write applies the entries to the database. Of the entries after a gap, it applies only the pauses, which do not
// depend on earlier changes.
func (l *recoveredWAL) write(tx *bolt.Tx) (err error) {
	for _, e := range l.entries {
		for _, change := range e.Changes {
			err = cmp.Or(err, change.write(tx))
		}
		err = cmp.Or(err, e.write(tx))
	}
	for _, e := range l.afterGap {
		for _, change := range e.Changes {
			if change.isPause() {
				err = cmp.Or(err, change.write(tx))
			}
		}
	}
	return err
}

func (d dumped) write(tx *bolt.Tx) error {
	if d.Value == nil {
		return bucket(tx, d.Bucket).Delete(d.Name)
	}
	return bucket(tx, d.Bucket).Put(d.Name, d.Value)
}

func (d dumped) isPause() bool {
	isClusterPause := d.Bucket == bucketCluster && d.Name[0] == kindPause
	return isClusterPause || d.Bucket == bucketPauses || d.Bucket == bucketEndedPauses
}

// records returns the ended runs, missed firings and annotations that the entries have added, including those that
// later entries have removed.
func (l *recoveredWAL) records() (records []Record) {
	for _, e := range l.entries {
		for _, change := range e.Changes {
			if r, ok := change.record(); ok {
				records = append(records, r)
			}
		}
	}
	return records
}

// record decodes a change that adds a record for the Sink.
func (d dumped) record() (r Record, ok bool) {
	isOfOtherNode := func(kind byte) bool { return d.Bucket == bucketCluster && d.Name[0] == kind }
	switch {
	case d.Bucket == bucketRuns, isOfOtherNode(kindRun):
		r.Run = new(Run)
		ok = json.Unmarshal(d.Value, r.Run) == nil && r.Run.Outcome != ""
	case d.Bucket == bucketMissed, isOfOtherNode(kindMissed):
		r.Missed = new(Missed)
		ok = json.Unmarshal(d.Value, r.Missed) == nil
	case d.Bucket == bucketAnnotations:
		r.Annotation = new(Annotation)
		ok = json.Unmarshal(d.Value, r.Annotation) == nil && r.Annotation.Kind != SelfReportKind
	}
	return r, ok
}
