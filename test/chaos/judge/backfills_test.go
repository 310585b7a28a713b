package judge

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// refill adds a run of a backfilled job on node a. Firing 0 is a past firing, which the checker has requested on node b.
func (w *world) refill(firing, start, end float64, exit int) *world {
	r := Run{Job: BackfilledJobs[0].Name, Node: "a", Firing: at(firing), Start: at(start), End: at(end), Exit: exit}
	if firing == 0 {
		r.Firing, r.Node = EndOfPast.AddDate(-1, 0, 0), "b"
		w.Requests = append(w.Requests, Request{Action: Backfill, Job: r.Job, Node: r.Node, Sent: r.Start, Done: r.Start})
	}
	w.Backfilled = append(w.Backfilled, r)
	return w
}

func TestDisplacedFiring(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*world)
		passes bool
	}{
		"the current firing waits":          {func(w *world) { w.refill(0, 59, 61, 0).refill(60, 61, 62, 0) }, true},
		"the past firing waits":             {func(w *world) { w.refill(60, 60, 61, 0).refill(0, 61, 63, 0) }, true},
		"a skip":                            {func(w *world) { w.refill(0, 59, 61, 0) }, false},
		"a skip during a lasting fault":     {func(w *world) { w.refill(0, 59, 61, 0).fault(Kill, 10, 100, "c") }, false},
		"a skip during a failover":          {func(w *world) { w.refill(0, 59, 61, 0).fault(Kill, 59, 100, "c") }, true},
		"a past firing on a node in a cut":  {func(w *world) { w.refill(0, 59, 61, 0).fault(Cut, 10, 100, "b") }, true},
		"a wait until the next firing":      {func(w *world) { w.refill(0, 59, 66, 0) }, true},
		"an overlap":                        {func(w *world) { w.refill(0, 59, 61, 0).refill(60, 60, 61, 0) }, false},
		"a termination":                     {func(w *world) { w.refill(60, 60, 60.5, Terminated).refill(0, 60.6, 62, 0) }, false},
		"a termination for the next firing": {func(w *world) { w.refill(60, 65.5, 66, Terminated) }, true},
	} {
		w := healthy().refill(54, 54, 55, 0)
		c.change(w)
		assert.Equal(t, c.passes, displacedFiring(&w.Evidence).Findings == nil, "whether the rule accepts %s", name)
	}
}
