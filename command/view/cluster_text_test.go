package view

import (
	"strings"
	"testing"

	"github.com/yacron2/yacron2/api"
)

func TestDrainOfARemovedNodeSaysHowToClearIt(t *testing.T) {
	for peer, want := range map[api.NullString]bool{"b": false, "": false, "c": true} { // a peer without a name may be b
		cluster := &api.Cluster{Enabled: true, NodeName: "a", Peers: []api.Peer{{NodeName: peer}}}
		if text := DrainText(cluster, api.Drain{Node: "b"}); strings.Contains(text, "yacron2 node undrain b") != want {
			t.Errorf("with the peer %q: %s", peer, text)
		}
	}
}
