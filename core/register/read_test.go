package register

import (
	"testing"

	"github.com/yacron2/yacron2/core"
)

// reader is a client that keeps the result of a read.
type reader struct {
	Client
	value, result string
}

func (*reader) Observe(string, []byte)      {}
func (r *reader) Stored(string, core.Clock) { r.result = r.value }
func (r *reader) Failed(string, core.Clock) { r.result = "failed" }
func (r *reader) Change(_ string, value []byte, _ core.Time, _ core.Clock) ([]byte, error) {
	r.value = string(value)
	return nil, nil
}

// A read returns only what a majority has, and changes no acceptor. It fails if the reader's own copy needs a repair.
func TestRead(t *testing.T) {
	now, names := core.Clock{Wall: 1_000_000}, []string{"a", "b", "c"}
	for copies, want := range map[string]string{ // of a, b and c: a digit is the value and its round, - is none
		"111": "1", "112": "1", "122": "failed", "212": "2", "-11": "1", "211": "failed", "123": "failed", "1--": "failed", "---": "failed",
	} {
		client, nodes := new(reader), make(map[string]*Node)
		for i, name := range names {
			disk := Disk{Members: Members{Version: 1, Nodes: names}}
			if b := (Ballot{Epoch: 1, Round: uint64(copies[i]), Process: 9}); copies[i] != '-' {
				disk.Cells = []Cell{{Copy{"k", b, []byte{copies[i]}}, b}}
			}
			nodes[name] = New(Config{Name: name, Process: 1, Nodes: names, Owns: func(string) bool { return false }, Timeout: 1000, BeatEvery: 1000, RecoverAfter: 1000}, disk, client)
			nodes[name].Ready(now) // its first beats are lost
		}
		nodes["a"].Read("k", now)
		for queue := nodes["a"].Ready(now).Send; len(queue) > 0; queue = queue[1:] {
			to := nodes[queue[0].To]
			to.Receive(queue[0], now)
			effects := to.Ready(now)
			if queue = append(queue, effects.Send...); effects.Sync != nil {
				t.Errorf("%s: the read has changed %s", copies, queue[0].To)
			}
		}
		if client.result != want {
			t.Errorf("%s: read %q, want %q", copies, client.result, want)
		}
	}
}
