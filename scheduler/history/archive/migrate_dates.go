package archive

import (
	"bytes"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Voters with version 0.5 accepted any date from a confined worker. Such records may be in the file or in a snapshot, and
// would never expire. The pruner converts them, because that needs the present time from the records of other nodes.

// misdatedAnnotationsKept is how many misdated annotations of one series get a new date. Further ones are removed,
// because they would displace the runs of all jobs until they expire.
const misdatedAnnotationsKept = 100

// repairMisdated gives the present date to the records of confined workers that are more than history.MaxLead ahead.
func (k *pruner) repairMisdated() error {
	var present time.Time
	var numbers [][]byte
	var futureMarks []string
	err := k.read(func(t *txn) error {
		trusted, newest := t.trustedNodes()
		if len(trusted) == 0 {
			return nil
		}
		present = timing.Later(k.cfg.Now(), newest) // This node's clock may be behind.
		suspect := make(selection)
		for key, id := range t.from(bucketSeries, []byte(ofAll), nil) {
			if s := parseSeries(key); !trusted[s.Node] {
				suspect[seriesID(id)] = s.Status
			}
		}
		for h := range t.merged(suspect, startOf(present.Add(history.MaxLead)), position{0xff}) {
			numbers = append(numbers, bytes.Clone(h.number()))
		}
		for job, until := range t.marks() {
			if until.After(present) {
				futureMarks = append(futureMarks, job)
			}
		}
		return nil
	})
	if err == nil && len(numbers) > 0 {
		err = k.redate(numbers, present)
	}
	if err != nil || len(futureMarks) == 0 {
		return err
	}
	return k.file.update(func(t *txn) error {
		for _, job := range futureMarks {
			m := t.mark(job)
			for _, at := range []*time.Time{&m.Pruned[classSuccess], &m.Pruned[classOther], &m.Absent} {
				*at = timing.Earlier(*at, present)
			}
			t.putJSON(bucketMarks, []byte(job), m)
		}
		return nil
	})
}

// trustedNodes returns the nodes that are not confined workers, and the time of their newest standing annotation. Each
// agent writes such an annotation every hour, and voters never store a confined worker's annotation as standing.
func (t *txn) trustedNodes() (nodes map[string]bool, newest time.Time) {
	nodes = make(map[string]bool)
	for key, id := range t.from(bucketSeries, []byte(ofJob+"\x00"), nil) {
		for h := range t.merged(selection{seriesID(id): ""}, position{}, position{0xff}) {
			if h.amount() == 1 {
				nodes[parseSeries(key).Node] = true
				newest = timing.Later(newest, h.position.time())
			}
			break // Only the newest annotation of a series is needed.
		}
	}
	return nodes, newest
}

// redate replaces records with copies that have the present date. It skips the records that the recent history
// contains, because they would be archived again.
func (k *pruner) redate(numbers [][]byte, present time.Time) error {
	retained := k.retained()
	annotations := make(map[series]int)
	for part := range slices.Chunk(numbers, chunk) {
		err := k.file.update(func(t *txn) error {
			for _, number := range part {
				if t.get(bucketLog, number) == nil {
					continue // replaced meanwhile
				}
				r, ok := t.load(number)
				if !ok || retained[positionOf(r.Record)] {
					continue
				}
				t.remove(r)
				if r.Annotation != nil {
					annotations[seriesOf(r.Record)]++
				}
				if annotations[seriesOf(r.Record)] <= misdatedAnnotationsKept {
					r.Redate(present, present)
					t.add(r.Record)
				}
			}
			return k.ctx.Err()
		})
		if err != nil {
			return err
		}
	}
	return nil
}
