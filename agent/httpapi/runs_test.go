package httpapi

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
)

func TestFailuresCountOnlyOnNodesThatRunTheJob(t *testing.T) {
	view := election.NewView(election.State{NodeName: "a", Peers: []election.Peer{
		{Host: "b:1", NodeName: "b", Status: election.StatusAgreed}, {Host: "c:1", NodeName: "c", Status: election.StatusAgreed},
	}})
	for node, want := range map[string]bool{"a": true, "b": false, "c": true} {
		if got := (jobRuns{}).leftOut(view, node, &scheduler.Job{Nodes: election.Selector{"b"}}); got != want {
			t.Errorf("%s is left out: %v", node, got)
		}
	}
}

func TestWhyShowsAReplacedRun(t *testing.T) {
	at := time.Unix(1e9, 0)
	got := withSkips([]scheduler.Decided{{First: at, Firing: at, Outcome: scheduler.DecidedRun}},
		[]scheduler.Decided{{First: at, Firing: at, Code: scheduler.CodeReplaced}}, at)
	if len(got) != 1 || got[0].Code != scheduler.CodeReplaced {
		t.Errorf("decisions %+v", got)
	}
}
