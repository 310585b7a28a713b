package register

import (
	"slices"
	"testing"

	"github.com/yacron2/yacron2/core"
)

// failures is a client whose updates get no replies.
type failures struct {
	Client
	keys []string
}

func (f *failures) Failed(key string, _ core.Clock) { f.keys = append(f.keys, key) }

func TestHopelessUpdateFailsBeforeItsTimeout(t *testing.T) {
	now, nodes := core.Clock{Wall: 1_000_000}, []string{"a", "b", "c"}
	for name, event := range map[string]func(*Node){
		"new list":         func(n *Node) { n.Receive(Message{From: "b", Members: Members{Version: 2, Nodes: nodes[:2]}}, now) },
		"lost connections": (*Node).Abandon,
	} {
		client := new(failures)
		n := New(Config{Name: "a", Process: 1, Nodes: nodes, Owns: func(string) bool { return false }, Timeout: 1000, BeatEvery: 1000, RecoverAfter: 1000},
			Disk{Members: Members{Version: 1, Nodes: nodes}}, client)
		n.Update([]string{"job"}, now)
		if n.Ready(now); len(client.keys) > 0 {
			t.Fatal("it has failed without a cause")
		}
		event(n)
		if n.Ready(now); !slices.Equal(client.keys, []string{"job"}) {
			t.Errorf("%s: %q have failed", name, client.keys)
		}
	}
}
