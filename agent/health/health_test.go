package health

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/ledger"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

var noon = api.At(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC))

// Facts lists the fields of a Policy, a Placement and Results that the tests of conditions set.
type Facts struct {
	PerHost, Chained, ToleratesFailures bool

	Self, StateError, CutOff, Outvoted string
	Alone, Pods, NoQuorum, Unmatched   bool
	Runners                            []string
	Places                             []Place
	Pause                              *api.Pause

	SwitchedOff      bool
	Latest, JustLost []api.Run
	Interrupted      []api.RunningRun
	Misses           []Miss
	Unaccounted      time.Time
}

// judge explains the facts about the job j at noon, by default on node a.
func judge(job api.Job, f Facts) Verdict {
	job.Name = "j"
	job.Command = "true"
	policy := &Policy{PerHost: f.PerHost, Chained: f.Chained}
	policy.Definition.Schedule, _ = schedule.Parse("@hourly", schedule.DayMatchAnd) // a valid constant
	policy.Definition.Location = time.UTC
	if f.ToleratesFailures {
		policy.Definition.SLA.MaxConsecutiveFailures = 3
	}
	placement := &Placement{
		Self: cmp.Or(f.Self, "a"), StateError: f.StateError, CutOff: f.CutOff, Outvoted: f.Outvoted,
		Alone: f.Alone, Pods: f.Pods, NoQuorum: f.NoQuorum, Unmatched: f.Unmatched, Runners: f.Runners, Places: f.Places, Pause: f.Pause,
	}
	results := &Results{
		SwitchedOff: f.SwitchedOff, Failures: lists.Map(f.Latest, failureWithWork), PastFailures: lists.Map(f.JustLost, failureWithWork),
		Interrupted: f.Interrupted, Misses: f.Misses,
		Shared: FiringReport{Unaccounted: f.Unaccounted},
	}
	return explain(subject{&job, policy, placement, results, noon.Time})
}

// failureWithWork returns the failure of a run whose firing can be repaired.
func failureWithWork(run api.Run) Failure {
	f := Failure{Run: run, Work: workOf(run.Firing.Time, run.Firing.Time, run.Outcome != api.OutcomeFailure && run.Outcome != api.OutcomeCancelled)}
	if run.Outcome == api.OutcomeCancelled {
		f.Remedy.Action = ledger.Repeat
	}
	f.HasRun = true
	return f
}

func endedOn(node, outcome string) []api.Run {
	return []api.Run{{ID: "run-" + node, Outcome: outcome, Node: node, Firing: noon, Attempt: 1}}
}

func TestJudge(t *testing.T) {
	const atNoon, toNoon = "yacron2 repair j -from 2026-03-01T12:00:00Z", " -to 2026-03-01T12:00:00Z"
	a := []string{"a"}
	both := []string{"a", "b"}
	failed := endedOn("a", api.OutcomeFailure)
	missed := []Miss{{Missed: api.Missed{Firing: noon, Node: "b"}, Work: workOf(noon.Time, noon.Time, false)}}
	pausedOnA := []api.Pause{{Node: "a"}}
	bSays := func(r JobReport) []Place { return []Place{{Name: "a"}, {Name: "b", JobReport: r}} }
	for name, c := range map[string]struct {
		job   api.Job
		facts Facts
		want  string // where it runs, and the kind and the command of each condition
	}{
		"healthy":                    {api.Job{}, Facts{Runners: a}, "a"},
		"cancelled in a round":       {api.Job{}, Facts{Chained: true, Latest: endedOn("a", api.OutcomeCancelled)}, " | failing | yacron2 chain retry j -at 2026-03-01T12:00:00Z"},
		"cancelled retry":            {api.Job{}, Facts{Runners: a, Latest: []api.Run{{Outcome: api.OutcomeCancelled, Attempt: 2}}}, "a | failing | yacron2 run j"},
		"disabled":                   {api.Job{}, Facts{SwitchedOff: true, Unmatched: true, Latest: failed}, ""},
		"failed":                     {api.Job{}, Facts{Runners: a, Latest: failed}, "a | failing | " + atNoon},
		"unknown outcome":            {api.Job{}, Facts{Runners: a, Latest: endedOn("a", "other")}, "a | failing | " + atNoon + toNoon + " -lost"},
		"failed on a selected node":  {api.Job{Nodes: []string{"db"}}, Facts{Runners: a, Latest: failed}, "a | failing | " + atNoon},
		"failed on one of its nodes": {api.Job{}, Facts{PerHost: true, Runners: both, Latest: endedOn("b", api.OutcomeFailure)}, "a, b | failing | " + atNoon + " -node b"},
		"failed in a round":          {api.Job{}, Facts{Chained: true, Latest: failed}, " | failing | " + atNoon},
		"interrupted":                {api.Job{}, Facts{Runners: a, Interrupted: []api.RunningRun{{Node: "b"}}}, "a | failing | yacron2 cluster remove b"},
		"lost before a success":      {api.Job{}, Facts{Runners: a, JustLost: endedOn("b", api.OutcomeLost)}, "a"},
		"missed":                     {api.Job{}, Facts{Runners: a, Misses: missed}, "a | missed | " + atNoon},
		"missed on one of its nodes": {api.Job{}, Facts{PerHost: true, Runners: both, Misses: missed}, "a, b | missed | " + atNoon + " -node b"},
		"missed, and running again":  {api.Job{}, Facts{Runners: a, Misses: []Miss{{Rerun: true}}}, "a | missed | yacron2 job history j"},
		"no record and no cause":     {api.Job{}, Facts{Runners: a, Unaccounted: noon.Time}, "a | overdue | " + atNoon + toNoon + " -lost"},
		"no record on one node":      {api.Job{}, Facts{PerHost: true, Runners: both, Places: bSays(JobReport{FiringReport: FiringReport{Unaccounted: noon.Time}})}, "a, b | overdue | " + atNoon + toNoon + " -node b -lost"},
		"no node matches":            {api.Job{}, Facts{Unmatched: true, Unaccounted: noon.Time}, " | stopped | yacron2 members"},
		"its only host is down":      {api.Job{}, Facts{Places: []Place{{Name: "b", Down: true}}}, " | stopped | yacron2 members"},
		"a spare host is down":       {api.Job{}, Facts{Runners: a, Places: []Place{{Name: "a"}, {Name: "b", Down: true}}}, "a"},
		"a spare host is not ready":  {api.Job{}, Facts{Runners: a, Places: bSays(JobReport{Lacks: "an account"})}, "a"},
		"one host is not ready":      {api.Job{}, Facts{PerHost: true, Runners: both, Places: bSays(JobReport{Lacks: "an account"})}, "a | stopped | yacron2 reload"},
		"hangs":                      {api.Job{Overdue: []string{"maxRuntime"}}, Facts{Runners: a}, "a | overdue | yacron2 cancel j -node all"},
		"unreadable state":           {api.Job{}, Facts{Runners: a, StateError: "too large"}, " | stopped | yacron2 reload"},
		"on a removed node":          {api.Job{}, Facts{CutOff: "removed"}, " | stopped | yacron2 members"},
		"outvoted":                   {api.Job{}, Facts{Runners: a, Outvoted: "by b"}, " | stopped | yacron2 reload"},
		"paused on its owner":        {api.Job{PausedOn: pausedOnA}, Facts{Runners: a}, " | paused | yacron2 resume j"},
		"paused on a follower":       {api.Job{PausedOn: []api.Pause{{Node: "c"}}}, Facts{Runners: a}, "a | node-pause | yacron2 resume j"},
		"paused on one of its nodes": {api.Job{PausedOn: pausedOnA}, Facts{Runners: both}, "b | node-pause | yacron2 resume j"},
		"paused by a pattern":        {api.Job{PausedOn: pausedOnA}, Facts{Runners: both, Pause: &api.Pause{Match: "*"}}, " | paused | yacron2 resume -match '*'"},
	} {
		t.Run(name, func(t *testing.T) {
			health := judge(c.job, c.facts).Health()
			got := list(health.RunsOn)
			for _, condition := range health.Conditions {
				got += " | " + condition.Kind + " | " + condition.Command
			}
			if got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestNamesStayArguments(t *testing.T) {
	assert.Equal(t, "yacron2 run -node c -- '-a; b'", lineOf(&api.Remedy{Action: api.RemedyRun, Job: "-a; b", Node: "c"}), "command line")
}

func TestDisputeAmong(t *testing.T) {
	for _, c := range []struct {
		jobSets map[string]string
		want    string
	}{
		{map[string]string{"a": "own", "b": "own", "c": "other"}, ""},
		{map[string]string{"a": "own"}, ""},
		{map[string]string{"a": "own", "b": "other", "c": "other"}, "outvoted by b, c"},
		{map[string]string{"a": "own", "b": "other"}, "no majority"},
	} {
		got := DisputeAmong("own", c.jobSets, 3).About("j")
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%v: got %q, want %q", c.jobSets, got, c.want)
		}
	}
}
