package judge

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

// strandGrant adds a Replace job for the nodes a and b. Node a keeps only one voter just after the firing at second 60,
// and does not start that firing.
func (w *world) strandGrant() *world {
	w.Jobs = append(w.Jobs, Job{Name: "sync", Period: 4 * time.Second, Replace: true, Nodes: []string{"a", "b"}})
	w.run("sync", "a", 56, 1, 56, 0)
	w.fault(Cut, 60.5, 100, "a").lastFault().Spares = "c"
	return w
}

// giveUpGrant records that firing as missed, and lets node b run a later firing.
func (w *world) giveUpGrant(recorded, nextFiring float64) *world {
	w.miss("sync", "").Shown["sync"].Missed[0].At = api.At(at(recorded))
	w.run("sync", "b", nextFiring, 1, nextFiring, 0)
	return w
}

func TestUnusedGrant(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*world)
		passes bool
	}{
		"a grant that is given up": {func(w *world) { w.giveUpGrant(70, 72) }, true},
		"a firing that runs late":  {func(w *world) { w.run("sync", "b", 60, 1, 64, 0); w.run("sync", "b", 68, 1, 68, 0) }, true},
		"a job that stays blocked": {func(*world) {}, false},
		"a late next run":          {func(w *world) { w.giveUpGrant(70, 92) }, false},
		"a late record":            {func(w *world) { w.giveUpGrant(101, 72) }, false},
		"no record":                {func(w *world) { w.run("sync", "b", 72, 1, 72, 0) }, false},
		"a stall adds its length":  {func(w *world) { w.giveUpGrant(70, 92).fault(Stall, 70, 72, w.Setup.Nodes...) }, true},
		"a stall adds no more":     {func(w *world) { w.giveUpGrant(70, 96).fault(Stall, 70, 72, w.Setup.Nodes...) }, false},
		"a second fault":           {func(w *world) { w.fault(Kill, 70, 80, "c") }, true},
		"a short cut":              {func(w *world) { w.lastFault().To = at(80) }, true},
	} {
		w := healthy().strandGrant()
		w.Setup.Rules = []string{"unused-grant"}
		c.change(w)
		assert.Equal(t, c.passes, w.broken() == nil, "whether the rule accepts %s", name)
	}
}

func TestReplaceSkipsOnlyUntilAnUnusedGrantIsGivenUp(t *testing.T) {
	for _, c := range []struct {
		recorded, firing float64
		mayBeSkipped     bool
	}{{79, 80, true}, {77, 80, false}, {101, 92, false}} {
		w := healthy().strandGrant().giveUpGrant(c.recorded, 104)
		w.Final = map[string]map[string]Records{"b": w.Shown}
		assert.Equal(t, c.mayBeSkipped, w.mayBeReplaced(w.job("sync"), at(c.firing)), "whether a skip is allowed with %+v", c)
	}
}

func TestSkipsOnlyUntilAGrantOnASlowLinkIsGivenUp(t *testing.T) {
	for _, c := range []struct {
		slowNode         string
		recorded, firing float64
		mayBeSkipped     bool
	}{{"a", 95, 92, true}, {"a", 89, 92, false}, {"a", 110, 100, false}, {"c", 95, 92, false}} {
		w := healthy()
		job := Job{Name: "sync", Period: 4 * time.Second, Deadline: 5 * time.Second, Nodes: []string{"a", "b"}}
		w.fault(Cut, 40, 130, c.slowNode).lastFault().Delay = 3 * time.Second
		w.giveUpGrant(c.recorded, 112)

		job.Forbid, job.Replace = true, false
		assert.Equal(t, c.mayBeSkipped, w.mayBeForbidden(job, at(c.firing)), "whether Forbid may skip with %+v", c)
		job.Forbid, job.Replace = false, true
		assert.Equal(t, c.mayBeSkipped, w.mayBeReplaced(job, at(c.firing)), "whether Replace may skip with %+v", c)
	}
}

func TestForbidSkipsWhileANodeWithAFastClockHoldsAGrant(t *testing.T) {
	for _, c := range []struct {
		jump, firing float64
		mayBeSkipped bool
	}{{60.1, 80, true}, {60.1, 120, false}, {50, 80, false}, {65, 80, false}} {
		w := healthy().erase("forbid").miss("forbid", "late").shiftClock("b", c.jump, time.Hour)
		w.Shown["forbid"].Missed[0].At = api.At(at(60).Add(time.Hour))
		assert.Equal(t, c.mayBeSkipped, w.mayBeForbidden(w.job("forbid"), at(c.firing)), "whether a skip is allowed with %+v", c)
	}
}

func TestForbidSkipsOnlyWhileARetryWaitsOnASlowLink(t *testing.T) {
	for name, c := range map[string]struct {
		slowNode      string
		attempt, exit int
		retry, firing float64
		mayBeSkipped  bool
	}{
		"a retry that waits":          {"a", 1, 1, 110, 80, true},
		"a retry that has run":        {"a", 1, 1, 70, 80, false},
		"a retry that waits too long": {"a", 1, 1, 110, 100, false},
		"a success":                   {"a", 1, 0, 110, 80, false},
		"the last attempt":            {"a", 2, 1, 110, 80, false},
		"a node without the job":      {"c", 1, 1, 110, 80, false},
	} {
		w := healthy()
		job := Job{Name: "sync", Forbid: true, Retries: 1, Period: 4 * time.Second, Nodes: []string{"a", "b"}}
		w.fault(Cut, 40, 130, c.slowNode).lastFault().Delay = 3 * time.Second
		w.run(job.Name, "b", 60, c.attempt, 60, c.exit)
		w.run(job.Name, "b", 60, c.attempt+1, c.retry, 0)
		assert.Equal(t, c.mayBeSkipped, w.mayBeForbidden(job, at(c.firing)), "whether Forbid may skip after %s", name)
	}
}
