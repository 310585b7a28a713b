package scheduler

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// These tests check that a job never runs with a value that nobody chose.

func TestSecondFirstJobWithoutItsRequestDoesNotGetItsDefault(t *testing.T) {
	customer := parameters(jobspec.Parameter{Name: "CUSTOMER", Default: "all"})
	for name, c := range map[string]struct {
		record *history.Run // of its requested start
		want   []string
	}{
		"the request was lost":   {},
		"a user cancelled it":    {record: &history.Run{Code: history.Requested}},
		"the agent was stopping": {record: &history.Run{Code: history.Shutdown}, want: []string{"4711"}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				h.begin(false, nil, linked(
					testJob(t, "orders", "manual", customer), testJob(t, "refunds", "manual", customer),
					testJob(t, "mail", "manual", after("orders", "refunds")),
				)...)
				wait(time.Minute)
				set := map[string]string{"CUSTOMER": "4711"}
				at := h.startRoundWith("orders", set)
				if r := c.record; r != nil {
					r.ID, r.Job, r.Node, r.Firing, r.FinishedAt = "1", "refunds", h.Dispatcher.node(), at, at
					r.Outcome, r.Trigger, r.Attempt = history.Cancelled, string(TriggerManual), 1
					r.Values = &history.RunValues{Set: set}
					require.NoError(t, h.history.AddRun(*r))
				}
				wait(time.Minute)
				assert.Equal(t, c.want, h.saw("refunds", "CUSTOMER"), "values of the second first job")
			})
		})
	}
}

// release is a chain in which the step deploy takes VERSION from an earlier job, after an approval. An empty from means
// that the step has no source.
func release(t *testing.T, source, version, from string) []*jobspec.Job {
	return linked(
		testJob(t, "begin", everyHour),
		testJob(t, source, everyHour, after("begin"), parameters(jobspec.Parameter{Name: "VERSION", Default: version})),
		testJob(t, "check", everyHour, after(source)),
		testJob(t, "ask", everyHour, after("check"), func(j *jobspec.Job) { j.Approval = true }),
		testJob(t, "deploy", everyHour, after("ask"), parameters(jobspec.Parameter{Name: "VERSION", From: from, Default: "latest"})),
	)
}

func (h *harness) approve() {
	_, err := h.Chains.Decide(h.t.Context(), Approval{Job: "ask", Granted: true})
	require.NoError(h.t, err)
	wait(time.Second)
}

func (h *harness) shownValues(job string) []StepValue {
	round, _ := h.Chains.Round(job, time.Time{})
	return round.Steps[len(round.Steps)-1].Values
}

func TestEditWhileARoundWaitsForApproval(t *testing.T) {
	for name, c := range map[string]struct {
		before, after [3]string // the arguments of release
		manual        bool
		want          []string
		wantShown     StepValue
	}{
		"a new default": {
			before: [3]string{"build", "1.4", "build"}, after: [3]string{"build", "1.5", "build"},
			want: []string{"1.4"}, wantShown: StepValue{Value: "1.4", Origin: ValueSourceDefault},
		},
		"a first default": {
			before: [3]string{"build", "", "build"}, after: [3]string{"build", "1.5", "build"},
			want: []string{"latest"}, wantShown: StepValue{Value: "latest", Origin: ValueDefault},
		},
		"a default that is too large to record": {
			before: [3]string{"build", strings.Repeat("1", 2000), "build"}, after: [3]string{"build", "1.5", "build"},
			wantShown: StepValue{Origin: ValueUnknown},
		},
		"a renamed source": {
			before: [3]string{"build", "1.4", "build"}, after: [3]string{"make", "1.4", "make"}, wantShown: StepValue{Origin: ValueUnknown},
		},
		"a renamed source in a manual round": {
			before: [3]string{"build", "1.4", "build"}, after: [3]string{"make", "1.4", "make"}, manual: true, wantShown: StepValue{Origin: ValueUnknown},
		},
		"a source whose values were not collected": {
			before: [3]string{"build", "1.4", ""}, after: [3]string{"build", "1.4", "build"}, wantShown: StepValue{Origin: ValueUnknown},
		},
	} {
		t.Run(name, func(t *testing.T) {
			agents(t, 0, func(h *harness) {
				h.begin(false, nil, release(t, c.before[0], c.before[1], c.before[2])...)
				if c.manual {
					wait(time.Minute)
					h.startRoundWith("begin", nil)
				} else {
					wait(61 * time.Minute)
				}
			}, func(h *harness) {
				h.begin(false, nil, release(t, c.after[0], c.after[1], c.after[2])...)
				wait(time.Second)
				c.wantShown.Name = "VERSION"
				assert.Equal(t, []StepValue{c.wantShown}, h.shownValues("deploy"), "values that the approver sees")
				h.approve()
				assert.Equal(t, c.want, h.saw("deploy", "VERSION"), "values of the step")
				if c.want == nil {
					assert.Contains(t, h.lastCause("deploy"), "-set VERSION=", "cause in the step's record")
				}
			})
		})
	}
}

func TestStepKeepsItsSourceThroughAReload(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.begin(false, nil, release(t, "build", "1.4", "build")...)
		wait(61 * time.Minute)
		h.Dispatcher.Apply(Plan{Jobs: release(t, "make", "1.5", "make")})
		wait(time.Second)
		h.approve()
		assert.Equal(t, []string{"1.4"}, h.saw("deploy", "VERSION"), "values of the step")
	})
}

func TestValueIn(t *testing.T) {
	source := &jobspec.Job{Parameters: []jobspec.Parameter{{Name: "A", Default: "now"}, {Name: "B", Default: "now", From: "earlier"}}}
	t.Run("a record of version 0.9 passes on the present default", func(t *testing.T) {
		value, err := valueIn(new(history.Run), source, "A")
		require.NoError(t, err)
		assert.Equal(t, "now", value.text, "value")
	})
	t.Run("a received value that was too large is not replaced by the default", func(t *testing.T) {
		_, err := valueIn(&history.Run{Values: &history.RunValues{Partial: true}}, source, "B")
		assert.ErrorIs(t, err, errNotRecorded)
	})
}
