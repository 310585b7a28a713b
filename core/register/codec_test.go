package register

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/core"
)

func sample() Message {
	old, b := Ballot{Epoch: 1_700_000_000_000, Round: 3, Process: 1<<64 - 1, Write: 9}, Ballot{Epoch: -1, Process: 7}
	return Message{
		Members: Members{Version: 2, Nodes: []string{"a", "é"}, Fence: 5},
		Requests: []Request{
			{Key: "prepare", Ballot: b, Has: old, Now: 1_700_000_000_001, List: 2},
			{Key: "\x00removed", Ballot: b, Value: []byte{}},
			{Key: "", Ballot: old, Value: []byte("value"), Now: 3},
		},
		Replies: []Reply{{Copy: Copy{"k", old, []byte{}}, To: b, OK: true, Promised: old, Asked: 7, Now: 9, Horizon: 8}, {Copy: Copy{Key: "none"}, To: b}},
		Beat: &Beat{Process: 1, Configured: []string{"a"}, Copies: []Copy{{"x", old, nil}, {"y", b, []byte{0}}},
			Upto: 2, SeenProcess: 3, SeenUpto: 4, Fetch: []string{"z"}},
	}
}

// DeepEqual tells an empty value from none.
func TestEncodingKeepsEverything(t *testing.T) {
	m := sample()
	data := m.Append(nil)
	if got, err := DecodeMessage(data); err != nil || !reflect.DeepEqual(got, m) {
		t.Errorf("got %+v, %v\nwant %+v", got, err, m)
	}
	for n := range data {
		if _, err := DecodeMessage(data[:n]); err == nil {
			t.Errorf("decoded the first %d bytes", n)
		}
	}
	d := Disk{Members: m.Members, Age: 12, Cells: []Cell{{m.Replies[0].Copy, m.Replies[0].To}, {Copy{Key: "promised"}, m.Replies[0].To}}}
	if got, err := DecodeDisk(d.Append(nil)); err != nil || !reflect.DeepEqual(got, d) {
		t.Errorf("got %+v, %v\nwant %+v", got, err, d)
	}
}

func TestDecodingHasLimits(t *testing.T) {
	for what, m := range map[string]Message{
		"key":     {Requests: []Request{{Key: strings.Repeat("k", maxKey+1)}}},
		"value":   {Requests: []Request{{Value: make([]byte, MaxValue+1)}}},
		"members": {Members: Members{Version: 1, Nodes: make([]string, maxNodes+1)}},
		"keys":    {Beat: &Beat{Fetch: make([]string, maxItems+1)}},
	} {
		if _, err := DecodeMessage(m.Append(nil)); err == nil {
			t.Errorf("no limit on the %s", what)
		}
	}
}

func TestSplit(t *testing.T) {
	m := sample()
	m.Requests, m.Replies = slices.Repeat(m.Requests, 100), slices.Repeat(m.Replies, 100)
	m.Requests[7].Value = make([]byte, 5000)
	whole := Message{Members: m.Members}
	for _, part := range m.Split(1000) {
		if size := len(part.Append(nil)); size > 1000 {
			assert.Len(t, part.Requests, 1, "requests in an oversized part of %d bytes", size)
		}
		assert.Equal(t, m.Members, part.Members, "members of each part")
		assert.Nil(t, whole.Beat, "only the last part should contain the heartbeat")
		whole.Requests, whole.Replies, whole.Beat = append(whole.Requests, part.Requests...), append(whole.Replies, part.Replies...), part.Beat
	}
	if !reflect.DeepEqual(whole, m) {
		t.Error("the parts differ from the message")
	}
	if parts := (Message{Members: m.Members}).Split(1000); len(parts) != 1 {
		t.Errorf("a list alone is sent in %d parts", len(parts))
	}
}

// FuzzMessage also passes what it has decoded to a node.
func FuzzMessage(f *testing.F) {
	f.Add(sample().Append(nil))
	f.Add(Message{Requests: []Request{{Key: MembersKey, Ballot: Ballot{Epoch: 9}, Value: []byte(`{"Version":3}`), Now: 9}}}.Append(nil))
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := DecodeMessage(data)
		if err != nil {
			return
		}
		if again, err := DecodeMessage(m.Append(nil)); err != nil || !reflect.DeepEqual(again, m) {
			t.Fatalf("%+v became %+v, %v", m, again, err)
		}
		n := New(Config{Name: "a", Process: 3, Nodes: []string{"a", "b"}, Owns: func(string) bool { return true },
			Skew: 1, Margin: 1, Timeout: 1, BeatEvery: 1, RecoverAfter: 1}, Disk{Age: 5}, idle{})
		m.From = "b"
		for now := range core.Time(3) {
			n.Receive(m, core.Clock{Wall: 9, Uptime: now})
			n.Ready(core.Clock{Wall: 9, Uptime: now})
		}
	})
}

// idle is a client that updates nothing.
type idle struct{ Client }

func (idle) Observe(string, []byte) {}
func (idle) Rewrite(string)         {}
