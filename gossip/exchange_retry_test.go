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
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// distrustfulGuard is an openGuard that confines every client to one scope.
type distrustfulGuard struct {
	openGuard
	scope Scope
}

func (distrustfulGuard) Trusts(string) bool   { return false }
func (g distrustfulGuard) Scope(string) Scope { return g.scope }

// voterAndConfined starts the voter a and the confined worker b on a simulated link; see simnet.End for pass. Only the
// voter's requests have a short timeout.
func voterAndConfined(t *testing.T, scope Scope, pass func() bool) (voter, worker *testNode) {
	nodes := newEmptyCluster(t).pinned("a")
	voter, worker = nodes[0], nodes[1]
	for _, n := range nodes[:2] {
		p := n.config.Pinned
		p.Voters, p.Workers, p.Confined = []string{"a"}, map[string]bool{"b": true}, map[string][]string{"b": nil}
		n.config.timeouts = allTimeouts(patience)
		n.config.Interval = time.Hour // Each round would renew the session, because the certificates have expired.
	}
	voter.config.Peers, voter.config.Pinned.Names = []string{}, nil
	voter.config.Guard = distrustfulGuard{scope: scope}
	voter.config.timeouts.request = time.Second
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
	end := simnet.End{Address: simulatedAddress, Alive: t.Context(), Latency: func() time.Duration { return 0 }, Pass: pass}
	worker.config.Dial = func(context.Context, string, string) (net.Conn, error) { return listener.Connect(end, end), nil }
	start(worker)
	return voter, worker
}

func TestSessionOfAConfinedWorkerOutlastsASlowRequest(t *testing.T) {
	simnet.InOwnProcess(t, func(t *testing.T) { simnet.Bubble(t, testSessionOutlastsASlowRequest) })
}

func testSessionOutlastsASlowRequest(t *testing.T) {
	var stalled atomic.Bool
	resume := make(chan struct{})
	voter, worker := voterAndConfined(t, Scope{Keys: []string{"job"}}, func() bool {
		if stalled.Load() {
			select {
			case <-resume:
			case <-t.Context().Done():
			}
		}
		return true
	})
	hasStatus := func(want election.Status) func() bool {
		return func() bool { return voter.View().Peers()[0].Status == want }
	}
	testutil.Await(t, "the worker agrees", hasStatus(election.StatusAgreed))
	synctest.Wait()
	session := voter.registry.route(worker.InstanceID())
	require.NotNil(t, session, "session")

	stalled.Store(true)
	notify.Send(voter.links()[0].want)
	testutil.Await(t, "the worker counts as unreachable", hasStatus(election.StatusUnreachable))

	close(resume)
	testutil.Await(t, "the worker agrees again", hasStatus(election.StatusAgreed))
	synctest.Wait()
	assert.Same(t, session, voter.registry.route(worker.InstanceID()), "session after the slow request")
	assert.Len(t, voter.Timeouts()["b"], 1, "recorded timeouts")
}

// connectedWorker returns both ends of the session of a confined worker without jobs, once both ends know that it is a bystander.
func connectedWorker(t *testing.T) (ofVoter, ofWorker *session) {
	voter, worker := voterAndConfined(t, Scope{}, func() bool { return true })
	testutil.Await(t, "the worker is a bystander", func() bool {
		return voter.links()[0].bystander.Load() && worker.links()[0].bystander.Load()
	})
	synctest.Wait()
	return voter.registry.route(worker.InstanceID()), worker.registry.route(voter.InstanceID())
}

func TestBusyWorkerStillGetsItsAnswer(t *testing.T) {
	simnet.InOwnProcess(t, func(t *testing.T) { simnet.Bubble(t, testBusyWorkerStillGetsItsAnswer) })
}

func testBusyWorkerStillGetsItsAnswer(t *testing.T) {
	ofVoter, ofWorker := connectedWorker(t)
	idleStreams := len(ofVoter.slots)
	stream, err := ofWorker.begin(kindRequest)
	require.NoError(t, err)
	defer stream.Close()
	require.NoError(t, writeMessage(stream, &request{Type: typeState}))

	<-time.After(bystanderRequest - time.Second)
	answer, err := readMessage(stream)
	require.NoError(t, err)
	assert.Contains(t, string(answer), `"brief"`, "answer")

	<-time.After(2 * time.Second)
	synctest.Wait()
	assert.Len(t, ofVoter.slots, idleStreams, "streams that the voter serves, although the worker has not closed its end")
}
