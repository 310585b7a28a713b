package judge

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

// The round of second 60 is ready at second 61, and its step runs before the step of an older round.
func TestStepTakesTheOldestRoundThatIsReady(t *testing.T) {
	for name, c := range map[string]struct {
		olderIsReady, stepStarts float64
		broken                   []string
	}{
		"the older round is ready first":          {60.9, 61.5, []string{"chain-order"}},
		"it is ready long before the step starts": {62, 64.5, []string{"chain-order"}},
		"it is ready while the step starts":       {61.4, 61.5, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := healthy().erase("step").erase("tidy")
			w.run("first", "a", 30, 1, c.olderIsReady-1, 0)
			w.run("step", "a", 60, 1, c.stepStarts, 0)
			w.run("step", "a", 30, 1, 70, 0)
			w.Setup.Rules = []string{"chain-order"}
			assert.Equal(t, c.broken, w.broken(), "broken rules")
		})
	}
}

// Node a loses power just after the first job has succeeded on it, and the steps of that round never run.
func TestRemovalStopsARoundOnlyWithAReportOfTheLoss(t *testing.T) {
	for name, c := range map[string]struct {
		removed string
		report  Report
		allowed bool
	}{
		"another node reports the loss":       {"a", Report{Sender: "b", Lost: true}, true},
		"the node reports it after returning": {"a", Report{Sender: "a", Lost: true}, true},
		"the report is not about a loss":      {"a", Report{Sender: "b"}, false},
		"a different node was removed":        {"c", Report{Sender: "b", Lost: true}, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := healthy().erase("step").erase("gate").erase("ship").fault(PowerOff, 61.1, 80, "a")
			w.Setup.Store = "etcd"
			w.Requests = []Request{{Action: Remove, Target: c.removed, Sent: at(79)}}
			c.report.At, c.report.Hook, c.report.Job, c.report.Firing = at(100), onFailure, "first", at(60)
			w.Reports = append(w.Reports, c.report)
			found := chainStalled(&w.Evidence).Findings
			assert.Equal(t, c.allowed, len(found) == 0, "whether the stop is allowed; findings: %v", found)
		})
	}
}

func TestLaterRoundOvertakesOnlyIfItCanHaveBeenChosenBeforeTheApproval(t *testing.T) {
	step := Job{Name: "ship", After: []string{"gate"}}
	previous := Run{Job: step.Name, Firing: at(10), Start: at(59), End: at(59.9)}
	later := Run{Job: step.Name, Firing: at(30), Start: at(60), End: at(61)}
	delayed := Run{Job: step.Name, Firing: at(20), Start: at(62), End: at(63)}
	for approved, mayOvertake := range map[float64]bool{59.8: false, 59.95: true, 60.5: true} {
		e := Evidence{
			Runs:     []Run{previous, later, delayed},
			Requests: []Request{{Action: api.Approve, Job: "gate", Firing: delayed.Firing, Done: at(approved)}},
		}
		assert.Equal(t, mayOvertake, e.mayOvertake(step, later, delayed), "with an approval at second %v", approved)
	}
}
