package gossip

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// distrustfulGuard is an openGuard that confines every client.
type distrustfulGuard struct{ openGuard }

func (distrustfulGuard) Trusts(string) bool { return false }

// voterAndConfined starts the voter a and the confined worker b.
func voterAndConfined(t *testing.T) (voter, worker *testNode) {
	nodes := newTestCluster(t).pinned("a")
	voter, worker = nodes[0], nodes[1]
	for _, n := range nodes[:2] {
		p := n.config.Pinned
		p.Voters, p.Workers, p.Confined = []string{"a"}, map[string]bool{"b": true}, map[string][]string{"b": nil}
		n.config.timeouts = allTimeouts(patience)
	}
	voter.config.Peers, voter.config.Pinned.Names = []string{}, nil
	voter.config.Guard = distrustfulGuard{}
	voter.config.timeouts.request = time.Second
	worker.config.Peers, worker.config.Pinned.Names = []string{"a" + testPort}, map[string]string{"a" + testPort: "a"}
	worker.config.InstanceID = BindInstanceID(NewInstanceID(), "b")
	return voter.start(), worker.start()
}

func TestSessionOfAConfinedWorkerOutlastsASlowRequest(t *testing.T) {
	voter, worker := voterAndConfined(t)
	hasStatus := func(want election.Status) func() bool {
		return func() bool { return voter.View().Peers()[0].Status == want }
	}
	testutil.Await(t, "the worker agrees", hasStatus(election.StatusAgreed))
	testutil.Await(t, "the worker has finished its first exchange", func() bool { return worker.View().Peers()[0].Status == election.StatusAgreed })
	testutil.Await(t, "the session accepts requests", func() bool { return voter.registry.route(worker.InstanceID()) != nil })
	session := voter.registry.route(worker.InstanceID())

	worker.table.mu.Lock() // The worker now answers pings, but no request.
	resume := sync.OnceFunc(worker.table.mu.Unlock)
	defer resume()
	notify.Send(voter.links()[0].want)
	testutil.Await(t, "the worker counts as unreachable", hasStatus(election.StatusUnreachable))

	resume()
	testutil.Await(t, "the worker agrees again", hasStatus(election.StatusAgreed))
	assert.Same(t, session, voter.registry.route(worker.InstanceID()), "session after the slow request")
	assert.Len(t, voter.Timeouts()["b"], 1, "recorded timeouts")
}
