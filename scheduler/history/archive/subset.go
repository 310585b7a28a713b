package archive

import (
	"iter"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Each query first searches the series of its jobs on all nodes. A caller that reads the records of each job on each node
// would repeat that search many times. Split searches once instead.

// Source identifies the records of one job on one node.
type Source struct{ Job, Node string }

// Subset refers to some records of the archive. It may lack the records that have arrived since Split.
type Subset struct {
	series  []seriesID
	records []history.Record // used instead of series if the archive has no file
}

// Add extends the subset by the records of another subset.
func (s *Subset) Add(other Subset) {
	s.series = append(slices.Clip(s.series), other.series...)
	s.records = append(slices.Clip(s.records), other.records...)
}

// Split divides all records of some kinds by their source. The kinds are as in Query.Kind.
func (a *Archive) Split(kinds ...string) (map[Source]Subset, error) {
	return a.SplitJobs(nil, kinds...)
}

// SplitJobs is like Split for the records with some job names, which must be sorted. nil selects all names.
func (a *Archive) SplitJobs(jobs []string, kinds ...string) (map[Source]Subset, error) {
	if !a.hasFile() {
		subsets := make(map[Source]Subset)
		isSelected := func(r history.Record) bool {
			_, found := slices.BinarySearch(jobs, r.Job())
			return (found || jobs == nil) && slices.Contains(kinds, seriesOf(r).Kind) && !a.isDuplicate(r)
		}
		for _, r := range a.cfg.Recent.Records() {
			if source := (Source{r.Job(), r.Node()}); isSelected(r) {
				subsets[source] = Subset{records: append(subsets[source].records, r)}
			}
		}
		return subsets, nil
	}
	return splitFile(a.read, jobs, kinds)
}

// SplitStored is like SplitJobs, but it does not wait for the disk, and may lack the newest records. ok is false if the file
// cannot be read.
func (a *Archive) SplitStored(jobs []string, kinds ...string) (subsets map[Source]Subset, ok bool) {
	if !a.hasFile() || a.stalled() {
		return nil, false
	}
	subsets, err := splitFile(a.file.view, jobs, kinds)
	return subsets, err == nil
}

func splitFile(read func(func(*txn) error) error, jobs, kinds []string) (map[Source]Subset, error) {
	subsets, prefixes := make(map[Source]Subset), []string{ofJob}
	if jobs != nil {
		prefixes = lists.Map(jobs, func(job string) string { return ofJob + job + "\x00" })
	}
	return subsets, read(func(t *txn) error {
		for _, prefix := range prefixes {
			for key, id := range t.from(bucketSeries, []byte(prefix), nil) {
				if s := parseSeries(key); slices.Contains(kinds, s.Kind) {
					source := Source{s.Job, s.Node}
					subsets[source] = Subset{series: append(subsets[source].series, seriesID(id))}
				}
			}
		}
		return nil
	})
}

// Read yields the records of a subset whose history.Record.Time is in a period, newest first. It stops after an error.
// to is exclusive, and zero for no limit. The caller must not change the records, because a Cache may hold them.
func (a *Archive) Read(s Subset, from, to time.Time) iter.Seq2[history.Record, error] {
	return a.readWith(a.loadCached, s, from, to)
}

func (a *Archive) readWith(load loader, s Subset, from, to time.Time) iter.Seq2[history.Record, error] {
	return func(yield func(history.Record, error) bool) {
		for _, r := range s.within(from, to) {
			if !yield(r, nil) {
				return
			}
		}
		series := make(selection)
		for _, id := range s.series {
			series[id] = ""
		}
		below := (&Query{To: to}).end()
		// The first pages are small, because some callers need only the newest records.
		for limit, more := 8, len(series) > 0; more; limit = min(4*limit, chunk) {
			page, err := a.readPage(load, series, startOf(from), &below, limit)
			if err != nil {
				yield(history.Record{}, err)
				return
			}
			for _, r := range page {
				if !yield(r, nil) {
					return
				}
			}
			more = len(page) == limit
		}
	}
}

// readPage returns up to limit records of some series, and moves below to the last of them.
func (a *Archive) readPage(load loader, series selection, from position, below *position, limit int) (page []history.Record, err error) {
	err = a.file.view(func(t *txn) error {
		for h := range t.merged(series, from, *below) {
			r, ok := load(t, h.number())
			page, *below = append(page, r), h.position
			if !ok || len(page) == limit {
				break
			}
		}
		return nil
	})
	return page, err
}

// within returns the elements of s.records that Read yields.
func (s Subset) within(from, to time.Time) []history.Record {
	records := slices.DeleteFunc(slices.Clone(s.records), func(r history.Record) bool {
		return r.Time().Before(from) || !to.IsZero() && !r.Time().Before(to)
	})
	slices.SortStableFunc(records, func(a, b history.Record) int { return byTime(b, a) })
	return records
}
