package judge

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

// repairs lets all firings of the repaired job succeed, except that the firing of second 60 has runs with the given exit
// codes on node a, 30 seconds apart.
func (w *world) repairs(exits ...int) *world {
	add := func(firing, start float64, exit int) {
		w.Repaired = append(w.Repaired, Run{Job: RepairedJob, Node: "a", Firing: at(firing), Start: at(start), End: at(start + 1), Exit: exit})
	}
	for firing := 0.0; !at(firing).After(w.To); firing += RepairedPeriod.Seconds() {
		if firing != 60 {
			add(firing, firing, 0)
		}
	}
	for i, exit := range exits {
		add(60, float64(60+30*i), exit)
	}
	return w
}

func TestRulesAboutRepairs(t *testing.T) {
	for name, c := range map[string]struct {
		world  *world
		passes bool
	}{
		"a repair after two failures":                {healthy().repairs(1, 1, 0), true},
		"a firing without a run":                     {healthy().repairs(), false},
		"a repeat of a lost run during the faults":   {healthy().repairs(0, 0).fault(Kill, 60.5, 65, "a"), false},
		"a repeat of a lost run after the faults":    {healthy().repairs(1, 0, 0).fault(Kill, 90.5, 95, "a"), true},
		"a repeat after the fault of a further node": {healthy().repairs(1, 0, 0).fault(Kill, 90.5, 95, "b"), false},
	} {
		findings := append(repairedTwice(&c.world.Evidence).Findings, unrepairedFiring(&c.world.Evidence).Findings...)
		assert.Equal(t, c.passes, findings == nil, "whether the rules accept %s", name)
	}
}

func TestFiringMayStayUnrepairedOnlyIfAllNodesOfAStoreHaveAGap(t *testing.T) {
	for name, c := range map[string]struct {
		store  string
		nodes  []string
		passes bool
	}{
		"all nodes of a store":      {"etcd", []string{"a", "b", "c"}, true},
		"two nodes of a store":      {"etcd", []string{"a", "b"}, false},
		"all nodes without a store": {"", []string{"a", "b", "c"}, false},
	} {
		w := healthy().repairs(1).fault(Cut, 70, 90, "a")
		w.Setup.Store, w.InGaps = c.store, map[string][]FiringRange{}
		for _, node := range c.nodes {
			w.InGaps[node] = []FiringRange{{at(56), at(60)}}
		}
		assert.Equal(t, c.passes, unrepairedFiring(&w.Evidence).Findings == nil, "whether the rule accepts gaps on %s", name)
	}
}

func TestRuleAboutStandings(t *testing.T) {
	for _, c := range []struct {
		exits    []int
		standing string
		passes   bool
	}{
		{[]int{1, 0}, api.StandingDone, true},
		{[]int{1}, api.StandingUndone, true},
		{[]int{1}, api.StandingDone, false},
		{[]int{1, 0}, api.StandingUnknown, false},
		{[]int{0}, "", false},
	} {
		w := healthy().repairs(c.exits...)
		w.Standings = map[int64]NodeStanding{at(60).Unix(): {"a", c.standing}}
		assert.Equal(t, c.passes, wrongStanding(&w.Evidence).Findings == nil, "whether the rule accepts %q after the exit codes %v", c.standing, c.exits)
	}
}

func TestFiringThatHasSucceededIsNotUndone(t *testing.T) {
	w := healthy()
	run := w.Runs[0]
	w.Undone = []UndoneFiring{{Job: run.Job, Firing: run.Firing.Add(time.Millisecond)}}
	assert.Empty(t, wrongStanding(&w.Evidence).Findings, "findings about a firing without a run")
	w.Undone[0].Firing = run.Firing
	assert.Len(t, wrongStanding(&w.Evidence).Findings, 1, "findings about a firing that has succeeded")
}
