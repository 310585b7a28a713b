package control

import (
	"slices"
	"testing"

	"github.com/yacron2/yacron2/api"
)

func TestAllNodesIncludesThoseWithoutAVote(t *testing.T) {
	nodes, err := matchingNodes(&api.Cluster{Enabled: true, NodeName: "a", Roster: []api.RosterMember{{Name: "a", Vote: true}, {Name: "b"}}}, nil)
	if !slices.Equal(nodes, []string{"a", "b"}) {
		t.Errorf("nodes %q, %v", nodes, err)
	}
}
