package gossip

import (
	"testing"

	"github.com/yacron2/yacron2/core/register"
)

func TestUnchangedBeatIsSentOncePerListOfMembers(t *testing.T) {
	o := &outlet{queue: make(chan *register.Message, outletQueue)}
	for version := uint64(1); version <= 2; version++ {
		list := register.Members{Version: version, Nodes: []string{"a"}}
		o.send(register.Message{Members: list, Requests: make([]register.Request, 1)})
		beat := register.Message{Members: list, Beat: &register.Beat{Process: 1}}
		if first, second := o.send(beat), o.send(beat); !first || second {
			t.Errorf("list %d: sent the first beat: %t, the second: %t", version, first, second)
		}
	}
}
