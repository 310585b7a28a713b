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

// writer is a client that stores the same value again and again.
type writer struct{ failures }

func (*writer) Observe(string, []byte)    {}
func (*writer) Stored(string, core.Clock) {}
func (*writer) Change(string, []byte, core.Time, core.Clock) ([]byte, error) {
	return []byte("value"), nil
}

func TestSlowestMemberIsRefilled(t *testing.T) {
	names, nodes := []string{"a", "b", "c"}, map[string]*Node{}
	start := func(name string, age core.Time) {
		nodes[name] = New(Config{Name: name, Process: uint64(name[0]), Nodes: names, Owns: func(string) bool { return false }, Timeout: 1000, BeatEvery: 1000},
			Disk{Age: age, Members: Members{Version: 1, Nodes: names}}, new(writer))
	}
	write := func(now core.Clock) {
		for range 3 {
			nodes["a"].Update([]string{"job"}, now)
			for _, name := range slices.Repeat([]string{"a", "a", "b", "c"}, 5) { // c answers last
				for _, m := range nodes[name].Ready(now).Send {
					nodes[m.To].Receive(m, now)
				}
			}
		}
	}
	for _, name := range names {
		start(name, 0)
	}
	write(core.Clock{Wall: 1_000_000})
	start("c", -4000) // without its disk, four seconds after the others
	write(core.Clock{Wall: 1_005_000, Uptime: 5000})
	if cells := nodes["c"].Snapshot().Cells; len(cells) != 1 || string(cells[0].Value) != "value" {
		t.Errorf("c has %+v", cells)
	}
}

// repeater is a writer that repeats its update until that is stored.
type repeater struct {
	writer
	stored bool
}

func (r *repeater) Stored(string, core.Clock) { r.stored = true }

func TestUpdateSucceedsAlthoughRepliesAreLate(t *testing.T) {
	for _, oneWay := range []core.Time{100, 600, 1400, 1800} {
		names, nodes, client := []string{"a", "b", "c"}, map[string]*Node{}, new(repeater)
		for _, name := range names {
			nodes[name] = New(Config{Name: name, Process: uint64(name[0]), Nodes: names, Owns: func(string) bool { return false },
				Skew: 2000, Timeout: 1000, BeatEvery: 1000, RecoverAfter: 15_000}, Disk{Members: Members{Version: 1, Nodes: names}}, client)
		}
		arriving := make(map[core.Time][]Message)
		client.keys = []string{"job"}
		for at := core.Time(0); !client.stored; at += 100 {
			if at > 15_000 {
				t.Fatalf("nothing is stored if a message takes %d ms", oneWay)
			}
			now := core.Clock{Wall: 1_000_000 + at, Uptime: at}
			for _, m := range arriving[at] {
				nodes[m.To].Receive(m, now)
			}
			nodes["a"].Update(client.keys, now)
			client.keys = nil
			for _, name := range names {
				arriving[at+oneWay] = append(arriving[at+oneWay], nodes[name].Ready(now).Send...)
			}
		}
	}
}
