package gossip

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/test/lib/simnet"
)

// distrustfulGuard is an openGuard that confines every client.
type distrustfulGuard struct{ openGuard }

func (distrustfulGuard) Trusts(string) bool { return false }

// voterAndConfined starts the voter a and the confined worker b on a simulated link. Only the voter's requests have a
// short timeout.
func voterAndConfined(t *testing.T, requestTimeout time.Duration, latency func() time.Duration) (voter, worker *testNode) {
	nodes := newTestCluster(t).pinned("a")
	voter, worker = nodes[0], nodes[1]
	for _, n := range nodes[:2] {
		p := n.config.Pinned
		p.Voters, p.Workers, p.Confined = []string{"a"}, map[string]bool{"b": true}, map[string][]string{"b": nil}
		n.config.timeouts = allTimeouts(patience)
	}
	voter.config.Peers, voter.config.Pinned.Names = []string{}, nil
	voter.config.Guard = distrustfulGuard{}
	voter.config.timeouts.request = requestTimeout
	worker.config.Peers, worker.config.Pinned.Names = []string{"a" + testPort}, map[string]string{"a" + testPort: "a"}
	worker.config.InstanceID = BindInstanceID(NewInstanceID(), "b")

	start := func(n *testNode) *simnet.Listener {
		listener := simnet.Listen(t.Context(), simulatedAddress)
		n.config.Listen = n.host + testPort
		n.config.Logger = testLogger(t).Named(n.host)
		n.config.Bind = func(string) (net.Listener, error) { return listener, nil }
		var err error
		n.Manager, err = New(n.config)
		require.NoError(t, err)
		t.Cleanup(n.kill)
		require.NoError(t, n.Start(t.Context()))
		return listener
	}
	listener := start(voter)
	end := simnet.End{Address: simulatedAddress, Alive: t.Context(), Latency: latency, Pass: func() bool { return true }}
	worker.config.Dial = func(context.Context, string, string) (net.Conn, error) { return listener.Connect(end, end), nil }
	start(worker)
	return voter, worker
}

func TestSessionOfAConfinedWorkerOutlastsASlowRequest(t *testing.T) {
	simnet.InOwnProcess(t, func(t *testing.T) { simnet.Bubble(t, testSessionOutlastsASlowRequest) })
}

func testSessionOutlastsASlowRequest(t *testing.T) {
	const requestTimeout = time.Second
	var latency atomic.Int64
	voter, worker := voterAndConfined(t, requestTimeout, func() time.Duration { return time.Duration(latency.Load()) })
	statusAfter := func(d time.Duration) election.Status {
		<-time.After(d)
		synctest.Wait()
		return voter.View().Peers()[0].Status
	}
	require.Equal(t, election.StatusAgreed, statusAfter(5*time.Second), "status of the worker at first")
	session := voter.registry.route(worker.InstanceID())
	require.NotNil(t, session, "session")

	latency.Store(int64(requestTimeout * 3 / 5)) // A round trip now takes longer than the timeout.
	notify.Send(voter.links()[0].want)
	require.Equal(t, election.StatusUnreachable, statusAfter(requestTimeout*11/10), "status of the worker after the timeout")

	latency.Store(0)
	assert.Equal(t, election.StatusAgreed, statusAfter(5*time.Second), "status of the worker in the end")
	assert.Same(t, session, voter.registry.route(worker.InstanceID()), "session after the slow request")
	assert.Len(t, voter.Timeouts()["b"], 1, "recorded timeouts")
}
