package judge

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

// retriedOn lets a job with retry.elsewhere fail on node a, and succeed on the given node.
func (w *world) retriedOn(node string) *world {
	w.Jobs[slices.IndexFunc(w.Jobs, func(j Job) bool { return j.Name == "flaky" })].Elsewhere = true
	w.erase("flaky").run("flaky", "a", 60, 1, 60, 1)
	w.run("flaky", node, 60, 2, 63, 0)
	return w
}

func TestRetryStays(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*world)
		passes bool
	}{
		"a retry that moves":         {func(w *world) { w.retriedOn("b") }, true},
		"a lasting cut of one node":  {func(w *world) { w.retriedOn("a").fault(Cut, 10, 100, "b") }, false},
		"a cut that has just begun":  {func(w *world) { w.retriedOn("a").fault(Cut, 59, 100, "b") }, true},
		"a retry without a majority": {func(w *world) { w.retriedOn("a").fault(Cut, 10, 100, "a") }, true},
		"no other node in service": {func(w *world) {
			w.retriedOn("a").fault(Kill, 10, 100, "b")
			w.Requests = append(w.Requests, Request{Action: Drain, Target: "c", Sent: at(20), Done: at(20)})
		}, true},
	} {
		w := healthy()
		w.Setup.Rules = []string{"retry-stays"}
		c.change(w)
		assert.Equal(t, c.passes, w.broken() == nil, "whether the rule accepts %s", name)
	}
}
