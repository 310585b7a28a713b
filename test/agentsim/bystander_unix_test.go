//go:build unix

package agentsim

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// In the pool of playLongPool, the workers g, h and i are bystanders.

func manualPoolJob() []object {
	return []object{{"name": "leader", "schedule": "manual", "command": "0"}}
}

// unplug cuts a worker off without closing its connections.
func (p *pool) unplug(worker *node) (heal func()) { return p.net.cut([]*node{worker}, p.voters) }

func TestIdleBystanderGetsFewMessages(t *testing.T) {
	testutil.Costly(t)
	playLongPool(t, manualPoolJob(), func(p *pool) {
		candidate, bystander := p.workers[1], p.workers[5]
		candidateBefore, bystanderBefore := candidate.bytesRead.Load(), bystander.bytesRead.Load()
		sleep(8 * time.Minute)
		assert.Less(p.t, bystander.bytesRead.Load()-bystanderBefore, (candidate.bytesRead.Load()-candidateBefore)/5, "bytes received")
	})
}

func TestBystanderIsCheckedAsSoonAsItBecomesACandidate(t *testing.T) {
	testutil.Costly(t)
	playLongPool(t, manualPoolJob(), func(p *pool) {
		next := p.workers[3]
		for _, second := range []time.Duration{1, 6, 11} { // One of these rounds begins just after a ping.
			sleepUntilSecond(second * time.Second)
			heal := p.unplug(next)
			for _, n := range p.workers[:3] {
				n.crash(false)
			}
			sleep(5 * time.Second)
			assert.Equal(p.t, "h", p.voters[0].owners()["leader"], "owner after a failure at second %d", second)

			heal()
			next.crash(false) // A new process does not get the longer timeouts that follow a false alarm.
			for _, n := range p.workers[:4] {
				n.start()
			}
			sleep(2 * time.Minute)
		}
	})
}

func TestMissingBystanderIsReportedAfterFiveMinutes(t *testing.T) {
	testutil.Costly(t)
	equip := func(n *node) { n.write("jobs.yaml", object{"jobs": manualPoolJob(), "onProblem": hook()}) }
	playPoolWith(t, 1, equip, func(p *pool) {
		sleep(3 * time.Minute)
		p.unplug(p.workers[0])
		lostAt := time.Now()
		sleep(6 * time.Minute)

		alerts := slices.DeleteFunc(p.received("onProblem"), func(r report) bool { return r.from.confined })
		require.Len(p.t, alerts, 1, "alerts of the voters")
		assert.WithinRange(p.t, alerts[0].at, lostAt.Add(5*time.Minute), lostAt.Add(5*time.Minute+40*time.Second), "time of the alert")
	})
}

func TestVotersKeepSeeingABystander(t *testing.T) {
	testutil.Costly(t)
	playPoolWith(t, 1, func(*node) {}, func(p *pool) {
		voter, worker := p.voters[0], p.workers[0]
		isWorker := func(peer api.Peer) bool { return string(peer.NodeName) == worker.name }
		sleep(3 * time.Minute)

		peers := get[api.Cluster](voter, "/cluster").Peers
		assert.WithinDuration(p.t, time.Now(), peers[slices.IndexFunc(peers, isWorker)].LastSeen.Time, time.Minute, "last_seen")

		get[api.Fleet](voter, "/fleet")
		sleep(time.Second)
		nodes := get[api.Fleet](voter, "/fleet").Nodes
		i := slices.IndexFunc(nodes, func(n api.FleetNode) bool { return string(n.NodeName) == worker.name })
		assert.WithinDuration(p.t, time.Now(), nodes[i].AsOf.Time, 2*time.Second, "age of the summaries in the second answer")
	})
}
