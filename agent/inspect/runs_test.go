package inspect

import (
	"testing"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestFailuresCountOnlyOnNodesThatRunTheJob(t *testing.T) {
	view := election.NewView(election.State{NodeName: "a", Peers: []election.Peer{
		{Host: "b:1", NodeName: "b", Status: election.StatusAgreed}, {Host: "c:1", NodeName: "c", Status: election.StatusAgreed},
	}})
	for node, want := range map[string]bool{"a": true, "b": false, "c": true} {
		if got := (Runs{}).leftOut(view, node, &jobspec.Job{Nodes: election.Selector{"b"}}); got != want {
			t.Errorf("%s is left out: %v", node, got)
		}
	}
}
