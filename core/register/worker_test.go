package register

import (
	"slices"
	"testing"

	"github.com/yacron2/yacron2/core"
)

// withWorker has three members and the worker w. Only the nodes in informed know that w is one.
type withWorker struct {
	nodes  map[string]*Node
	client *repeater // of w
}

var workerTime = core.Clock{Wall: 1_000_000}

func newWithWorker(informed ...string) withWorker {
	c, members := withWorker{nodes: map[string]*Node{}}, []string{"a", "b", "c"}
	for _, name := range []string{"a", "b", "c", "w"} {
		c.client = new(repeater)
		c.nodes[name] = New(Config{
			Name: name, Process: uint64(name[0]), Nodes: members, Owns: func(string) bool { return false },
			Timeout: 1000, BeatEvery: 1000, RecoverAfter: 1000, Reserved: []string{"roster"},
			Worker: func(node string) bool { return node == "w" && slices.Contains(informed, name) },
		}, Disk{Age: workerTime.Wall, Members: Members{Version: 1, Nodes: members}}, c.client)
	}
	return c
}

// deliver passes on the messages between some nodes.
func (c withWorker) deliver(among ...string) {
	for _, name := range slices.Repeat(among, 6) {
		for _, m := range c.nodes[name].Ready(workerTime).Send {
			if slices.Contains(among, m.To) {
				c.nodes[m.To].Receive(m, workerTime)
			}
		}
	}
}

func TestWorkerWrites(t *testing.T) {
	for _, tt := range []struct {
		key    string
		among  []string
		stored bool
	}{
		{"job", []string{"w", "a", "b", "c"}, true},
		{"job", []string{"w", "a"}, false},
		{"roster", []string{"w", "a", "b", "c"}, false},
	} {
		c := newWithWorker("a", "b", "c")
		c.nodes["w"].Update([]string{tt.key}, workerTime)
		c.deliver(tt.among...)
		if c.client.stored != tt.stored {
			t.Errorf("%+v: stored is %v", tt, c.client.stored)
		}
	}
}

func TestWorkerReadsReservedKey(t *testing.T) {
	c := newWithWorker("a", "b", "c", "w")
	c.nodes["a"].Update([]string{"roster"}, workerTime)
	c.deliver("a", "b", "c")
	c.nodes["w"].Read("roster", workerTime)
	c.deliver("w", "a", "b")
	if !c.client.stored {
		t.Error("the read has not succeeded")
	}
}

func TestWorkerAcceptsNothing(t *testing.T) {
	w := newWithWorker("w").nodes["w"]
	w.Receive(Message{From: "a", Requests: []Request{{Key: "job", Ballot: Ballot{Round: 1}, Value: []byte("x"), Now: workerTime.Wall, List: 1}}}, workerTime)
	if cells := w.Snapshot().Cells; len(cells) > 0 {
		t.Errorf("it has %+v", cells)
	}
}

func TestMembersTakeNoListOrCopyFromAWorker(t *testing.T) {
	a := newWithWorker("a").nodes["a"]
	beat := &Beat{Process: 1, Copies: []Copy{{Key: "roster", Ballot: Ballot{Round: 9}, Value: []byte("x")}}}
	a.Receive(Message{From: "w", Members: Members{Version: 9, Nodes: []string{"w"}}, Beat: beat}, workerTime)
	if a.Members().Version != 1 || a.register("roster").newest.exists() {
		t.Errorf("it has the list %+v and the copy %+v", a.Members(), a.register("roster").newest)
	}
}
