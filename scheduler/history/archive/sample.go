package archive

import (
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// sample is the indexed data of a run or of missed firings. Reading a sample is much cheaper than reading the record.
type sample struct {
	// head is the newest selected record of the sample's series, so it has the same job, node and status.
	head   history.Record
	job    string // the present name
	status string
	at     time.Time // see history.Record.Time
	amount int64     // see amountOf
}

func (q *Query) sampleOf(r history.Record) sample {
	return sample{head: r, job: q.jobOf(r), status: r.Status(), at: r.Time(), amount: amountOf(r)}
}

// count returns the number of runs or missed firings.
func (s sample) count() int64 {
	if s.head.Missed != nil {
		return s.amount
	}
	return 1
}

// duration returns how long a run took, and whether that is known.
func (s sample) duration() (time.Duration, bool) {
	if s.head.Run == nil || s.amount < 0 {
		return 0, false
	}
	return time.Duration(s.amount) * time.Microsecond, true
}

// eachSample visits the records of a query, newest first. It decodes only one record of most series.
func (a *Archive) eachSample(q Query, visit func(sample)) error {
	a.prepare(&q)
	if !a.hasFile() {
		for _, r := range a.recent(&q, q.end()) {
			if q.counts(r) {
				visit(q.sampleOf(r))
			}
		}
		return nil
	}
	return a.read(func(t *txn) error {
		t.eachSample(&q, visit)
		return nil
	})
}

func (t *txn) eachSample(q *Query, visit func(sample)) {
	heads := make(map[seriesID]*sample) // nil: the series does not count
	for h := range t.scan(q, q.end()) {
		s, known := heads[h.series()]
		if !known || mayHideAPoll(h.status) {
			loaded, ok := t.load(h.number())
			if !ok {
				return // the transaction has the error
			}
			s = nil
			if q.selectsRecord(loaded.Record) && q.counts(loaded.Record) {
				s = new(q.sampleOf(loaded.Record))
			}
			if !q.isSharedName(loaded.Job()) {
				heads[h.series()] = s
			}
		}
		if s != nil {
			s.at, s.amount = h.position.time(), h.amount()
			visit(*s)
		}
	}
}

// LongestSuccess returns the duration of the longest successful run of a job since an instant. node is "" for a shared job.
// It reads only the file, and returns 0 if that fails.
func (a *Archive) LongestSuccess(job, node string, from time.Time) (longest time.Duration) {
	if !a.hasFile() || a.stalled() {
		return 0
	}
	q := Query{Job: job, Allow: func(name string) bool { return name == job }, Node: node, Status: []string{string(history.Success)}, From: from}
	q.Shared = q.Allow
	a.prepare(&q)
	_ = a.file.view(func(t *txn) error {
		t.eachSample(&q, func(s sample) { longest = max(longest, time.Duration(s.amount)*time.Microsecond) })
		return nil
	})
	return longest
}
