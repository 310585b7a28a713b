package trail

import (
	"slices"
	"testing"

	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/election"
)

func TestRemovalAndReturnAreRecordedOnce(t *testing.T) {
	present := election.Lease{Candidates: []election.Candidate{{NodeName: "b"}}}
	removed := election.Lease{Removed: []string{"b"}}
	silent := election.Lease{}

	var m members
	var got []memberChange
	for _, lease := range []election.Lease{present, silent, present, removed, removed, silent, present, present} {
		got = append(got, m.changes(election.NewView(election.State{Lease: &lease}), hour(0))...)
	}
	if want := []memberChange{{"b", audit.Removed}, {"b", audit.Returned}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestRemovedNodeIsForgotten(t *testing.T) {
	var m members
	m.changes(election.NewView(election.State{NodeName: "a", Peers: []election.Peer{{NodeName: "web", Worker: true}}}), hour(0))
	alone := election.NewView(election.State{NodeName: "a"})
	recorded := append(m.changes(alone, hour(1)), m.changes(alone, hour(3))...)
	if len(recorded) != 1 || len(m.removed) != 0 {
		t.Errorf("noted %v, and kept %v", recorded, m.removed)
	}
}
