package health

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

func listOf(job api.Job, facts Facts) (l List) {
	l.AddJob(judge(job, facts).Checks())
	return l
}

func TestWhichProblemsAreWorthAMessage(t *testing.T) {
	failed := endedOn("a", api.OutcomeFailure)
	retryIn := func(d time.Duration) []api.Run {
		return []api.Run{{Outcome: api.OutcomeFailure, RetryAt: api.At(noon.Add(d))}}
	}
	for name, c := range map[string]struct {
		job   api.Job
		facts Facts
		want  string // the code and the grace of each
	}{
		"a failure on each of two hosts": {api.Job{}, Facts{PerHost: true, Latest: append(endedOn("b", api.OutcomeFailure), failed...)}, "failure 0s, failure 0s"},
		"a retry is ahead":               {api.Job{}, Facts{Latest: retryIn(time.Minute)}, ""},
		"the retry never came":           {api.Job{}, Facts{Latest: retryIn(-time.Hour)}, "failure 0s"},
		"few failures":                   {api.Job{}, Facts{ToleratesFailures: true, Latest: failed}, ""},
		"too many failures":              {api.Job{Overdue: []string{FailuresLimit}}, Facts{ToleratesFailures: true, Latest: failed}, "failure 0s"},
		"missed while drained":           {api.Job{}, Facts{Misses: []Miss{{Drained: true}}}, ""},
		"no node":                        {api.Job{}, Facts{Unmatched: true}, "no-node 5m0s"},
		"no node, and missed for that":   {api.Job{}, Facts{Unmatched: true, Misses: []Miss{{Missed: api.Missed{Code: "no-node"}}}}, "no-node 0s"},
		"its missing host lists it":      {api.Job{}, Facts{Places: []Place{{Name: "b", Down: true}}}, ""},
		"no record":                      {api.Job{}, Facts{Unaccounted: noon.Time}, "unaccounted 5m0s"},
		"no record on a minority":        {api.Job{}, Facts{Unaccounted: noon.Time, NoQuorum: true}, ""},
		"an approval":                    {api.Job{Awaiting: []api.Instant{noon}}, Facts{}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			for _, p := range listOf(c.job, c.facts).Problems {
				if !p.Quiet() {
					got = append(got, fmt.Sprint(p.Code, " ", p.Grace))
				}
			}
			if list(got) != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestLostRunIsOneProblem(t *testing.T) {
	running := api.RunningRun{ID: "its own ID", Node: "b", Firing: noon, Attempt: 1}
	key := listOf(api.Job{}, Facts{Interrupted: []api.RunningRun{running}}).Problems[0].Key
	lost := endedOn("b", api.OutcomeLost)
	for _, later := range []Facts{{Latest: lost}, {JustLost: lost}} {
		if got := listOf(api.Job{}, later).Problems; len(got) != 1 || got[0].Key != key {
			t.Errorf("got %+v, want the key %q", got, key)
		}
	}
}

func TestOnlyASuccessEndsAResult(t *testing.T) {
	for name, c := range map[string]struct{ first, then Facts }{
		"a miss, then a run":     {Facts{Misses: []Miss{{}}}, Facts{Misses: []Miss{{Rerun: true}}}},
		"a loss, then a failure": {Facts{Latest: endedOn("b", api.OutcomeLost)}, Facts{Latest: endedOn("a", api.OutcomeFailure)}},
	} {
		t.Run(name, func(t *testing.T) {
			key := listOf(api.Job{}, c.first).Problems[0].Key
			then := listOf(api.Job{LastRun: &api.Run{}}, c.then)
			isListed := slices.ContainsFunc(then.Problems, func(p Problem) bool { return p.Key == key })
			if !isListed && then.IsResolved(key) {
				t.Error("it is over without a success")
			}
			if blind := listOf(api.Job{}, Facts{}); blind.IsResolved(key) {
				t.Error("it is over on a node without records")
			}
			if last := listOf(api.Job{LastRun: &api.Run{Outcome: api.OutcomeSuccess}}, Facts{}); !last.IsResolved(key) {
				t.Error("it outlasts a success")
			}
		})
	}
}

func TestLargeSelfReportSaysThatItIsCut(t *testing.T) {
	whole := SelfReport{Jobs: make(map[string]JobReport)}
	for i := range 1000 {
		whole.Jobs[fmt.Sprint("job-", i)] = JobReport{FiringReport: FiringReport{Unaccounted: noon.Time}}
	}
	short := whole.Within(2000, "a")
	data, _ := json.Marshal(short)
	assert.LessOrEqual(t, len(data), 2300, "size of the report %s", data)
	assert.NotEmpty(t, short.Jobs, "remaining jobs")
	assert.Len(t, short.Troubles, 1, "one problem should say that the report was cut")
}

func TestLargeSelfReportKeepsAStepThatCannotStart(t *testing.T) {
	whole := SelfReport{Jobs: map[string]JobReport{"step": {Lacks: "no such account", IsStep: true}}}
	for i := range 100 {
		whole.Jobs[fmt.Sprint("job-", i)] = JobReport{Lacks: "no such account"}
	}
	short := whole.Within(2000, "a")
	if short.Jobs["step"].Lacks == "" || len(short.Jobs) == len(whole.Jobs) {
		t.Errorf("got %v, want the step and some of the other jobs", short.Jobs)
	}
}

func TestConditionNamesOnlyTheFirstOfManyHosts(t *testing.T) {
	var v Verdict
	for i := range 8 {
		failure := api.Condition{Kind: api.ConditionFailing, Node: fmt.Sprint("h", i), Detail: "failed"}
		v.conditions = append(v.conditions, condition{Condition: failure})
	}
	assert.Equal(t, "failed; also on h1, h2, h3, h4, h5 and 2 more", v.merged()[0].Detail)
}
