package history

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	bolt "go.etcd.io/bbolt"

	"github.com/yacron2/yacron2/internal/boltfile"
)

// Unreported returns the runs and missed firings that an earlier agent had to report and did not pass to
// Reported, and the runs that were lost with it. It reads from the disk.
func (f *File) Unreported() (runs []Run, missed []Missed, err error) {
	err = boltfile.Guard(func() error {
		return f.db.View(func(tx *bolt.Tx) error {
			return tx.Bucket(bucketUnreported).ForEach(func(key, data []byte) error {
				var run Run
				var miss Missed
				var into any = &run
				if strings.HasPrefix(string(key), "missed ") {
					into = &miss
				}
				if err := json.Unmarshal(data, into); err != nil {
					return fmt.Errorf("%w: record %q: %w", ErrDamaged, key, err)
				}
				if into == &run {
					runs = append(runs, run)
				} else {
					missed = append(missed, miss)
				}
				return nil
			})
		})
	})
	slices.SortFunc(runs, func(a, b Run) int { return a.StartedAt.Compare(b.StartedAt) })
	slices.SortFunc(missed, func(a, b Missed) int { return a.Firing.Compare(b.Firing) })
	return runs, missed, err
}
