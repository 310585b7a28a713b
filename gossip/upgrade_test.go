package gossip

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// futureHello is what a later version may say.
func futureHello(lowest int, instance string) map[string]any {
	return map[string]any{
		"protocol_min": lowest, "protocol_max": 7, "instance_id": instance,
		"features": []string{"compression", "zones"}, "build": map[string]any{"version": "9.0.0", "commit": nil},
	}
}

// A node of a later version, which speaks this one's protocol too and says more than this
// one understands, is a full member: it agrees, votes, and is voted for.
func TestNewerPeer(t *testing.T) {
	t.Parallel()
	c := rogueCluster(t)
	newer := NewInstanceID()
	state := `{"node_name":"c","instance_id":"` + newer + `","job_set_id":"v1:same","cluster_size":3,"distribution":"single-leader",
		"elect_leader":true,"version":3,"stopping":false,"epoch":{"term":7,"votes":[1,2,{"deep":[[]]}]},"zone":"north","weights":[0.5,1e300],
		"job_summaries":{"job":{"running":false,"enabled":true,"scheduled_in":null,"last":null,"tags":["x"]}},"job_summaries_truncated":false}`
	serveManners(t, c, "c", manners{
		hello:  futureHello(1, newer),
		answer: push(t, nil, []byte(state), nil),
		voice:  []byte(`{"votes":[{"granted":true,"weight":2,"lease":{"until":9}}],"epoch":7,"trace":"00-11","hint":null}`),
	})
	c.startAll("a")
	a := c.nodes["a"]
	p := a.sees("c", election.StatusAgreed)
	assert.Equal(t, "c", p.NodeName, "name of the newer peer")
	assert.Equal(t, newer, p.InstanceID, "instance ID of the newer peer")
	assert.Equal(t, 3, p.DeclaredSize, "cluster size of the newer peer")
	c.settled(2, "a", "a")
	if v := a.Claim(context.Background(), []election.Firing{{Job: "job"}})[0]; v.Outcome != election.Granted {
		t.Errorf("with the newer node's vote: %+v", v)
	}
	if f := a.Fleet(); len(f) != 3 || !f[2].Jobs["job"].Enabled {
		t.Errorf("its jobs: %+v", f)
	}

	r := dialWith(t, c, a, "c", futureHello(1, newer))
	if r.err != nil {
		t.Fatal(r.err)
	}
	ask := func(text string) (got response) {
		t.Helper()
		answer := closed(t, r.stream(kindRequest, frame([]byte(text))))
		if len(answer) < 4 {
			t.Fatalf("no answer to %s", text)
		}
		if err := json.Unmarshal(answer[4:], &got); err != nil {
			t.Fatal(err)
		}
		return got
	}
	testutil.Await(t, "a vote for the newer node", func() bool {
		got := ask(`{"type":"reboot","trace":"00-11","deadline":12,"ballot":{"size":3,"job_set_id":"v1:same","epoch":7,"jobs":["other"]}}`)
		return len(got.Votes) == 1 && got.Votes[0].Granted
	})
	if got := ask(`{"type":"rebalance","rebalance":{"to":"north"}}`); got.Error == "" || got.Answer != nil {
		t.Errorf("a question of the future: %+v", got)
	}
	// A stream of a kind that this version does not know is closed, and that is all.
	if rest := closed(t, r.stream('z', []byte("whatever"))); len(rest) > 0 {
		t.Errorf("%d bytes in answer to a stream of the future", len(rest))
	}
	c.settled(2, "a", "a")
	if p := a.row("c"); p.Status != election.StatusAgreed {
		t.Errorf("in the end: %+v", p)
	}
}

// A version that has dropped this one's protocol is refused by both ends, with words
// that say why.
func TestTooNewPeer(t *testing.T) {
	c := rogueCluster(t)
	serveManners(t, c, "c", manners{hello: futureHello(protocolMax+1, NewInstanceID())})
	c.startAll("a", "b")
	c.settled(2, "a", "a", "b")
	a := c.nodes["a"]
	why := fmt.Sprintf("no common protocol version: this node supports %d to %d, the peer %d to 7", protocolMin, protocolMax, protocolMax+1)
	testutil.Await(t, "the row says why", func() bool {
		p := a.row("c")
		return p.Status == election.StatusUnreachable && strings.Contains(p.LastError, why)
	})
	conn := dialTLS(t, c, a, "c", protoGossip)
	if _, err := readHello(conn); err != nil {
		t.Fatal(err)
	}
	if err := writeAny(conn, futureHello(protocolMax+1, NewInstanceID())); err != nil {
		t.Fatal(err)
	}
	if rest := closed(t, conn); len(rest) > 0 {
		t.Errorf("answered with %d bytes", len(rest))
	}
}

// An old peer gets no session in either direction, and still counts toward the size of the cluster.
func TestTooOldPeer(t *testing.T) {
	for release, old := range map[string]hello{
		"0.4":  {ProtocolMin: 1, ProtocolMax: 1, Instance: NewInstanceID()},
		"0.11": {ProtocolMin: 2, ProtocolMax: 3, Instance: NewInstanceID()},
	} {
		t.Run(release, func(t *testing.T) {
			c := rogueCluster(t)
			serveManners(t, c, "c", manners{hello: old, answer: push(t, nil, []byte(`{"node_name":"c","job_set_id":"v1:same"}`), nil)})
			c.startAll("a")
			a := c.nodes["a"]
			testutil.Await(t, "the refusal", func() bool { return a.row("c").TooOld })
			assert.Equal(t, election.StatusUnreachable, a.row("c").Status, "status of the old peer")
			assert.Contains(t, a.row("c").LastError, "upgrade all nodes to 0.12 first, or stop all nodes", "error of the old peer")
			assert.False(t, a.View().Quorate(), "one of three nodes should not have a quorum")

			conn := dialTLS(t, c, a, "c", protoGossip)
			_, err := exchangeHellos(conn, old, true)
			require.NoError(t, err)
			assert.Empty(t, closed(t, conn), "data after the hello")

			c.startAll("b")
			c.settled(2, "a", "a", "b")
		})
	}
}

// A peer that was down is already unreachable when it comes back with an old version.
func TestRefusalOfAnOldPeerIsLoggedOnce(t *testing.T) {
	var log bytes.Buffer
	w := watcher{log: hclog.New(&hclog.LoggerOptions{Output: &log})}
	row := election.Peer{Host: "c:1"}
	for _, err := range []error{errNotArrived, errTooOld, errTooOld} {
		row = election.Observe(row, election.Self{}, election.Observation{Failure: new(failureOf(err))})
		w.logPeers(election.NewView(election.State{NodeName: "a", Peers: []election.Peer{row}}))
	}
	assert.Equal(t, 1, strings.Count(log.String(), errTooOld.Error()), "refusals in the log:\n%s", &log)
}
