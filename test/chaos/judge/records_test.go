package judge

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

func TestRecordFromTheStateNeedsAFaultAndAMatchingRun(t *testing.T) {
	for name, c := range map[string]struct {
		store, stopped, outcome string
		until                   float64
		allowed                 bool
	}{
		"the run's node was down":        {"", "a", api.OutcomeSuccess, 70, true},
		"the owner was down, on a store": {"etcd", "b", api.OutcomeSuccess, 70, true},
		"the owner was down, on gossip":  {"", "b", api.OutcomeSuccess, 70, false},
		"the owner was still down":       {"etcd", "b", api.OutcomeSuccess, 110, false},
		"a third node was down":          {"etcd", "c", api.OutcomeSuccess, 70, false},
		"no node was down":               {"etcd", "none", api.OutcomeSuccess, 70, false},
		"the run had a different result": {"etcd", "b", api.OutcomeFailure, 70, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := healthy()
			if w.Setup.Store = c.store; c.stopped != "none" {
				w.fault(Stop, 62, c.until, c.stopped)
			}
			w.run("tick", "b", 120, 1, 120, 0)
			w.Shown["tick"] = Records{Runs: []api.Run{{Node: "a", Attempt: 1, Outcome: c.outcome, Firing: api.At(at(60)), FinishedAt: api.At(at(99))}}}
			if found := falseRecord(&w.Evidence).Findings; (len(found) == 0) != c.allowed {
				t.Errorf("findings %v, want allowed = %t", found, c.allowed)
			}
		})
	}
}

func TestRecordFromTheStateCountsOnlyAfterACrashAtTheEnd(t *testing.T) {
	for _, c := range []struct {
		crashed float64
		outcome string
		passes  bool
	}{{61.1, api.OutcomeSuccess, true}, {61.1, api.OutcomeFailure, false}, {65, api.OutcomeSuccess, false}} {
		w := healthy().fault(PowerOff, c.crashed, 70, "a")
		record := &w.Shown["tick"].Runs[0]
		record.ID, record.StartedAt, record.Outcome = fmt.Sprintf("%012x", at(68).UnixMilli()), api.Instant{}, c.outcome
		assert.Equal(t, c.passes, unrecordedRun(&w.Evidence).Findings == nil, "whether the run counts as recorded with %+v", c)
	}
}
