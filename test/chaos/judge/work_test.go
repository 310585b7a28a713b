package judge

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// cut separates a node from the other two, without resetting its connections.
func (w *world) cut(from, to float64, node string) *world {
	w.fault(Cut, from, to, node)
	for _, peer := range filter(w.Setup.Nodes, func(n string) bool { return n != node }) {
		w.lastFault().Links = append(w.lastFault().Links, LinkBetween(node, peer))
	}
	return w
}

// slow delays the round trips of a node until its grants come too late.
func (w *world) slow(from, to float64, node string) *world {
	w.cut(from, to, node).lastFault().Delay = 3300 * time.Millisecond
	return w
}

func (w *world) lastFault() *Fault { return &w.Faults[len(w.Faults)-1] }

func (w *world) drain(node string) *world {
	w.Requests = append(w.Requests, Request{Action: Drain, Target: node, Sent: at(20), Done: at(20)})
	return w
}

func TestFiringMustStartAfterTheFailover(t *testing.T) {
	for name, c := range map[string]struct {
		change    func(*world)
		mustStart bool
	}{
		"a failover":                   {func(w *world) { w.cut(56, 90, "a") }, false},
		"a long fault":                 {func(w *world) { w.cut(54, 90, "a") }, true},
		"a long fault of the majority": {func(w *world) { w.fault(Kill, 10, 90, "a", "b") }, false},
		"the return of a node":         {func(w *world) { w.cut(10, 59, "a") }, false},
		"a node that has returned":     {func(w *world) { w.cut(10, 57, "a") }, true},
		"a majority that has returned": {func(w *world) { w.fault(Kill, 10, 57, "a", "b") }, false},

		"a brief stall":          {func(w *world) { w.fault(Stall, 60, 60.5, "a", "b", "c") }, false},
		"an earlier brief stall": {func(w *world) { w.fault(Stall, 59, 59.5, "a", "b", "c") }, true},
		"an earlier long stall":  {func(w *world) { w.fault(Stall, 53, 57, "a", "b", "c") }, false},

		"a node that has become slow":     {func(w *world) { w.slow(40, 90, "a") }, false},
		"a node that stays slow":          {func(w *world) { w.slow(30, 90, "a") }, true},
		"a slow node beside drained ones": {func(w *world) { w.slow(30, 90, "a").drain("b").drain("c") }, false},
		"a dead node beside drained ones": {func(w *world) { w.cut(30, 90, "a").drain("b").drain("c") }, true},

		"a false alarm on the same link": {func(w *world) { w.cut(10, 20, "b").cut(52, 90, "a") }, false},
		"a freeze after a false alarm":   {func(w *world) { w.fault(Freeze, 10, 20, "b").fault(Freeze, 52, 90, "a") }, false},
		"a false alarm on a different link": {func(w *world) {
			w.fault(Cut, 10, 20, "b", "c").lastFault().Links = []Link{{"b", "c"}}
			w.cut(52, 90, "a")
		}, true},
		"an earlier cut without a timeout": {func(w *world) {
			w.cut(10, 20, "b").lastFault().Resets = true
			w.cut(52, 90, "a")
		}, true},
		"a false alarm that one agent remembers": {func(w *world) { w.cut(10, 20, "b").fault(Kill, 30, 31, "a").cut(52, 90, "a") }, false},
		"a false alarm before two restarts":      {func(w *world) { w.cut(10, 20, "b").fault(Kill, 30, 31, "a", "b").cut(52, 90, "a") }, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := healthy().erase("tick")
			c.change(w)
			assert.Equal(t, c.mustStart, len(notRun(&w.Evidence).Findings) > 0, "whether the firing must start")
		})
	}
}

func TestPreferLeaderJobWithALeaderStepIsJudgedLikeALeaderJob(t *testing.T) {
	for name, c := range map[string]struct {
		down   []string
		broken []string
	}{
		"with a majority":    {[]string{"a"}, []string{NotRun}},
		"without a majority": {[]string{"a", "b"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := healthy().erase("prefer").fault(Cut, 10, 90, c.down...)
			w.Jobs = append(w.Jobs, Job{Name: "publish", Policy: Leader, After: []string{"prefer"}})
			w.Setup.Rules = []string{NotRun, "not-run-anywhere"}
			assert.Equal(t, c.broken, w.broken(), "broken rules")
		})
	}
}

func TestPreferLeaderFiringWaitsOnlyForANodeThatFrozeWithItsGrant(t *testing.T) {
	for name, c := range map[string]struct {
		change    func(*world)
		mustStart bool
	}{
		"a freeze just after the firing": {func(w *world) { w.fault(Freeze, 60.1, 79, "b") }, false},
		"a freeze before the firing":     {func(w *world) { w.fault(Freeze, 59.9, 79, "b") }, true},
		"a freeze of a different node":   {func(w *world) { w.fault(Freeze, 60.1, 79, "a") }, true},
		"a cut just after the firing":    {func(w *world) { w.cut(60.1, 79, "b") }, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := healthy().erase("prefer").miss("prefer", "") // Node b records the miss at second 80.
			w.Shown["prefer"].Missed[0].Code = "late"
			w.Final = map[string]map[string]Records{"b": w.Shown}
			c.change(w)
			assert.Equal(t, c.mustStart, len(notRunAnywhere(&w.Evidence).Findings) > 0, "whether the firing must start")
		})
	}
}

func TestRetryMustStartWhileAMinorityIsDown(t *testing.T) {
	for name, c := range map[string]struct {
		change    func(*world)
		mustStart bool
	}{
		"a long fault of a different node": {func(w *world) { w.fault(Kill, 10, 90, "b") }, true},
		"a long fault of the failed node":  {func(w *world) { w.cut(10, 90, "a") }, false},
		"a failover":                       {func(w *world) { w.fault(Kill, 62, 90, "b") }, false},
		"a manual run":                     {func(w *world) { w.run("flaky", "b", 0, 1, 61, 0) }, false},
		"a manual success between the grant and the process": {func(w *world) {
			w.Runs[len(w.Runs)-1].Start = at(60.2)
			w.run("flaky", "b", 0, 1, 59.1, 0)
		}, false},
		"a manual run before the firing": {func(w *world) { w.run("flaky", "b", 0, 1, 58.9, 0) }, true},
		"a manual run after the delay":   {func(w *world) { w.run("flaky", "b", 0, 1, 65, 0) }, true},
		"a first job of a chain":         {func(w *world) { w.Jobs = append(w.Jobs, Job{Name: "load", After: []string{"flaky"}}) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := healthy().erase("flaky")
			w.run("flaky", "a", 60, 1, 60, 1)
			c.change(w)
			assert.Equal(t, c.mustStart, len(noRetry(&w.Evidence).Findings) > 0, "whether the retry must start")
		})
	}
}

func TestCasesAreTheFiringsThatHadToStart(t *testing.T) {
	w := healthy()
	w.Jobs = []Job{{Name: "tick", Period: 10 * time.Second}}
	assert.Equal(t, 11, notRun(&w.Evidence).Cases, "cases without a fault")
	w.fault(Kill, 1, 110, "a", "b")
	assert.Zero(t, notRun(&w.Evidence).Cases, "cases without a majority")
}
