package health

import (
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
)

func TestJudge(t *testing.T) {
	noon := api.At(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC))
	failed := &api.Run{Outcome: api.OutcomeFailure, Node: "a", Cause: "timed out", Firing: noon}
	onA, onBoth := Facts{Runners: []string{"a"}}, Facts{Runners: []string{"a", "b"}}
	pausedOnA := []api.Pause{{Node: "a"}}
	for name, c := range map[string]struct {
		job   api.Job
		facts Facts
		want  string // where it runs, and the kind and the command of each condition
	}{
		"healthy":                    {api.Job{}, onA, "a"},
		"failed":                     {api.Job{LastRun: failed}, onA, "a | failing | yacron2 job run j"},
		"failed on a selected node":  {api.Job{LastRun: failed, Nodes: []string{"db"}}, onA, "a | failing | yacron2 job run j -node a"},
		"failed on one of its nodes": {api.Job{FailingOn: []string{"b"}}, onBoth, "a, b | failing | yacron2 job run j -node b"},
		"failed in a round":          {api.Job{LastRun: failed}, Facts{Chained: true}, " | failing | yacron2 chain retry j -at 2026-03-01T12:00:00Z"},
		"missed":                     {api.Job{Missed: &api.Missed{Firing: noon}}, onA, "a | missed | yacron2 job run j"},
		"hangs":                      {api.Job{Overdue: []string{"maxRuntime"}}, onA, "a | overdue | yacron2 job cancel j -node all"},
		"unreadable state":           {api.Job{}, Facts{Runners: onA.Runners, StateError: "too large"}, " | stopped | yacron2 reload"},
		"on a removed node":          {api.Job{}, Facts{CutOff: "removed"}, " | stopped | yacron2 members"},
		"outvoted":                   {api.Job{}, Facts{Runners: onA.Runners, Outvoted: "by b"}, " | stopped | yacron2 reload"},
		"paused on its owner":        {api.Job{PausedOn: pausedOnA}, onA, " | paused | yacron2 job resume -cluster j"},
		"paused on a follower":       {api.Job{PausedOn: []api.Pause{{Node: "c"}}}, onA, "a | node-pause | yacron2 job resume -cluster j"},
		"paused on one of its nodes": {api.Job{PausedOn: pausedOnA}, onBoth, "b | node-pause | yacron2 job resume -cluster j"},
		"paused by a pattern":        {api.Job{PausedOn: pausedOnA}, Facts{Runners: onBoth.Runners, Pause: &api.Pause{Match: "*"}}, " | paused | yacron2 job resume -match '*'"},
	} {
		c.job.Name, c.job.Command, c.job.Enabled = "j", "true", true
		health := Judge(&c.job, c.facts)
		got := list(health.RunsOn)
		for _, condition := range health.Conditions {
			got += " | " + condition.Kind + " | " + condition.Command
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestNamesStayArguments(t *testing.T) {
	if got := commandLine("job run", "-a; b", "-node", "c"); got != "yacron2 job run -node c -- '-a; b'" {
		t.Error(got)
	}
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
