package archive

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// Total sums up the runs and missed firings of one job or node.
type Total struct {
	Name  string
	Count map[string]int64 // by status, as in Sum
	// Timed is how many runs have a duration. Median and Max describe those runs.
	Timed       int
	Median, Max time.Duration
	Newest      *history.Run // nil if all firings were missed
}

// Totals summarizes the records of a query for each job or node, sorted by descending median duration. Polls do not count.
func (a *Archive) Totals(q Query, byNode bool) ([]Total, error) {
	tallies := make(map[string]*tally)
	err := a.eachSample(q, func(s sample) {
		if isAside(s.status) {
			return
		}
		name := s.job
		if byNode {
			name = s.head.Node()
		}
		t := tallies[name]
		if t == nil {
			t = &tally{count: make(map[string]int64)}
			tallies[name] = t
		}
		t.add(s)
	})
	if err != nil {
		return nil, err
	}
	totals := make([]Total, 0, len(tallies))
	for name, t := range tallies {
		totals = append(totals, t.total(name))
	}
	slices.SortFunc(totals, slowestFirst)
	return totals, nil
}

func slowestFirst(a, b Total) int {
	return cmp.Or(cmp.Compare(b.Median, a.Median), cmp.Compare(b.Max, a.Max), cmp.Compare(a.Name, b.Name))
}

// tally collects the samples of one group, newest first.
type tally struct {
	count     map[string]int64
	durations []time.Duration
	newest    *history.Run
}

func (t *tally) add(s sample) {
	t.count[s.status] += s.count()
	if took, ok := s.duration(); ok {
		t.durations = append(t.durations, took)
	}
	if t.newest == nil {
		t.newest = s.head.Run
	}
}

func (t *tally) total(name string) Total {
	n := len(t.durations)
	total := Total{Name: name, Count: t.count, Timed: n, Newest: t.newest}
	if n > 0 {
		slices.Sort(t.durations)
		total.Median = (t.durations[(n-1)/2] + t.durations[n/2]) / 2
		total.Max = t.durations[n-1]
	}
	return total
}
