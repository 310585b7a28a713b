package judge

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// deploying returns a healthy world on a lease backend whose nodes are replaced.
func deploying() *world {
	w := healthy()
	w.Setup.Deploys, w.Setup.Store = true, "kubernetes"
	return w
}

// In each case, node b has made the only record that explains what happened.
func TestRecordMayBeMissingOnlyAfterItsNodeWasWiped(t *testing.T) {
	for name, c := range map[string]struct {
		rule  func(*Evidence) Verdict
		plant func(*world)
	}{
		"a grant that was reported as lost": {unrecordedFiring, func(w *world) {
			w.erase("tick").Reports = []Report{{At: at(70), Sender: "b", Hook: onFailure, Job: "tick", Firing: at(60), Lost: true}}
		}},
		"a firing that a newer one covers": {unrecordedFiring, func(w *world) {
			w.Jobs = append(w.Jobs, Job{Name: "once", Period: w.Jobs[0].Period, Deadline: w.Jobs[0].Deadline, OnMissed: RunOnce})
			w.run("once", "b", 120, 1, 120, 0)
		}},
		"an attempt that a deployment has killed": {wrongRetry, func(w *world) {
			w.Jobs = append(w.Jobs, Job{Name: "load", After: []string{"first"}, Retries: 1})
			w.Runs = append(w.Runs, Run{Job: "load", Node: "c", ID: "killed", Firing: at(60), Attempt: 1, Start: at(62)})
			w.fault(Wipe, 62.5, 65, "c").run("load", "b", 60, 2, 100, 0)
		}},
	} {
		w := deploying()
		w.To = at(119)
		c.plant(w)
		assert.NotEmpty(t, c.rule(&w.Evidence).Findings, "%s: findings while b has its disk", name)
		w.fault(Wipe, 110, 111, "b")
		assert.NotEmpty(t, c.rule(&w.Evidence).Findings, "%s: findings if b is wiped at a different time", name)
		w.fault(Wipe, 75, 125, "b")
		assert.Empty(t, c.rule(&w.Evidence).Findings, "%s: findings after b was wiped", name)
	}
}

func TestDeploymentDoesNotEndARunOfTheSuccessor(t *testing.T) {
	w := deploying().fault(Wipe, 30, 37, "b").fault(Stuck, 20, 90)
	w.Faults[0].Undoing, w.Faults[1].Job = at(32), "forbid"
	assert.Equal(t, at(30), w.aliveUntil(Run{Job: "forbid", Node: "b", Start: at(25)}), "the end of a run on the old node")
	assert.Equal(t, at(90), w.aliveUntil(Run{Job: "forbid", Node: "b", Start: at(36)}), "the end of a run on its successor")
}
