package gossip

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// As soon as Met is called, the two processes can ask each other.
func TestAsk(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, func(c *Config) { c.timeouts = allTimeouts(2 * patience) }) // megabytes of JSON are slow with the race detector
	var greeted atomic.Int32
	for _, h := range []string{"a", "b", "c"} {
		n := c.node(h)
		var asks sync.WaitGroup
		t.Cleanup(asks.Wait)
		n.config.Serve = func(instance string, body json.RawMessage) (json.RawMessage, error) {
			var question string
			if err := json.Unmarshal(body, &question); err != nil {
				return nil, err
			}
			switch question {
			case "error":
				return nil, errors.New("no such record")
			case "nothing":
				return nil, nil
			case "too much":
				return make([]byte, MaxBody+1), nil
			}
			return json.Marshal(question + " from " + instance + " to " + h)
		}
		n.config.Met = func(instance string) {
			asks.Go(func() {
				defer greeted.Add(1)
				got, err := n.Ask(context.Background(), instance, json.RawMessage(`"hello <&>"`))
				if err != nil || !strings.Contains(string(got), "hello \\u003c\\u0026\\u003e from "+n.InstanceID()) {
					t.Errorf("%s asks at the first moment: %s, %v", h, got, err)
				}
			})
		}
	}
	c.startAll()
	c.settled(3, "a", "a", "b", "c")
	testutil.Await(t, "each node has asked both others", func() bool { return greeted.Load() >= 6 })
	a, b := c.nodes["a"], c.nodes["b"]
	members := a.Reachable()
	require.Len(t, members, 2, "reachable members")
	require.Equal(t, Member{InstanceID: b.InstanceID(), NodeName: "b"}, members[0], "first reachable member")
	require.Equal(t, "c", members[1].NodeName, "second reachable member")
	ask := func(body string) (string, error) {
		got, err := a.Ask(context.Background(), b.InstanceID(), json.RawMessage(body))
		return string(got), err
	}
	question := strings.Repeat("<", MaxBody-200)
	if got, err := ask(`"` + question + `"`); err == nil || !strings.Contains(err.Error(), "at most 900000") {
		t.Errorf("an answer that is six times as long: %d bytes, %v", len(got), err)
	}
	question = strings.Repeat("x", MaxBody-200)
	if got, err := ask(`"` + question + `"`); err != nil || got != `"`+question+" from "+a.InstanceID()+` to b"` {
		t.Errorf("the largest request and answer: %d bytes, %v", len(got), err)
	}
	if _, err := ask(`"` + strings.Repeat("x", MaxBody) + `"`); err == nil {
		t.Error("a request that is too long was sent")
	}
	if _, err := ask(`"error"`); err == nil || err.Error() != "no such record" {
		t.Errorf("an error of the peer: %v", err)
	}
	if _, err := ask(`"too much"`); err == nil || !strings.Contains(err.Error(), "at most 900000") {
		t.Errorf("an answer that is too long: %v", err)
	}
	if got, err := ask(`"nothing"`); err != nil || got != "" {
		t.Errorf("an empty answer: %q, %v", got, err)
	}
	if _, err := a.Ask(context.Background(), NewInstanceID(), nil); !errors.Is(err, ErrUnreachable) {
		t.Errorf("nobody: %v", err)
	}
	c.nodes["c"].kill()
	testutil.Await(t, "c is no longer reachable", func() bool { return len(a.Reachable()) == 1 })
}

// Peers that do not serve such requests say so; those that cannot
// know who asks do not answer.
func TestAskRefused(t *testing.T) {
	t.Parallel()
	c := rogueCluster(t, realTimeouts)
	served := func(string, json.RawMessage) (json.RawMessage, error) { return json.RawMessage(`1`), nil }
	c.nodes["a"].config.Serve = served
	c.startAll("a", "b")
	a, b := c.nodes["a"], c.nodes["b"]
	a.sees("b", election.StatusAgreed)
	b.sees("a", election.StatusAgreed)
	_, err := a.Ask(context.Background(), b.InstanceID(), nil)
	assert.EqualError(t, err, unknownType, "request to a peer without Serve")

	// A member that takes the name of another process gets no answer.
	r := dialRogue(t, c, a, "c", b.InstanceID())
	var got response
	if err := json.Unmarshal(closed(t, r.stream(kindRequest, frame([]byte(`{"type":"records","records":1}`))))[4:], &got); err != nil {
		t.Fatal(err)
	}
	assert.Nil(t, got.Records, "records for a wrong instance ID")
	require.NotNil(t, got.Answer, "refusal of a wrong instance ID")
	assert.Equal(t, election.RefusedUnbound, got.Answer.Refusal, "refusal of a wrong instance ID")

	// b cannot connect to a, so it does not know who a is.
	b.config.Serve = served
	b.kill()
	c.wires.set("b", "a", cutRefuse)
	b.start()
	testutil.Await(t, "a reaches the new b", func() bool { return a.row("b").InstanceID == b.InstanceID() })
	if _, err := a.Ask(context.Background(), b.InstanceID(), nil); !errors.Is(err, ErrUnreachable) {
		t.Errorf("a one-way connection: %v", err)
	}
}
