package gossip

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/election"
)

// poolOf returns a pool of workers, and the reports of all of them.
func poolOf(members []wireMember) (pool []election.IndirectWorker, reachable map[string]wireMember) {
	reachable = make(map[string]wireMember)
	for _, m := range members {
		pool = append(pool, election.IndirectWorker{Name: m.NodeName, Tags: []string{"web"}, Confined: true})
		reachable[m.NodeName] = m
	}
	return pool, reachable
}

func webServers(count int) (members []wireMember) {
	for i := range count {
		members = append(members, wireMember{NodeName: fmt.Sprintf("web%04d", i), InstanceID: NewInstanceID(), Tags: "web", Agreed: true})
	}
	return members
}

func TestWorkerFollowsThePool(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	randomList := func() *poolList {
		var members []wireMember
		for i := range 4 {
			if random.IntN(4) > 0 {
				members = append(members, wireMember{NodeName: fmt.Sprint("web", i), InstanceID: "1", Stopping: random.IntN(2) == 0})
			}
		}
		pool, reachable := poolOf(members)
		delete(reachable, fmt.Sprint("web", random.IntN(8)))
		return newPoolList(pool, reachable)
	}

	var sent *poolList
	onWorker := emptyPoolList
	for range 1000 {
		onVoter := randomList()
		if random.IntN(10) == 0 {
			onVoter = emptyPoolList
		}
		changes := onVoter.changesFor(onWorker.sum, sent)
		sent = onVoter
		if isLost := random.IntN(5) == 0; isLost {
			continue
		}

		var err error
		onWorker, err = onWorker.updated(changes)
		require.NoError(t, err)
		require.ElementsMatch(t, onVoter.entries, onWorker.entries, "entries after the changes %s", changes)
	}
}

func TestChangesOfAPoolDoNotGrowWithIt(t *testing.T) {
	sizeOfRestart := func(workers int) int {
		members := webServers(workers)
		before := newPoolList(poolOf(members))
		members[1].InstanceID = NewInstanceID()
		return len(newPoolList(poolOf(members)).changesFor(before.sum, before))
	}
	assert.Equal(t, sizeOfRestart(2), sizeOfRestart(1000), "bytes for one restart")
}

func TestWorkerRejectsChangesToADifferentList(t *testing.T) {
	first, second, third := newPoolList(poolOf(webServers(1))), newPoolList(poolOf(webServers(2))), newPoolList(poolOf(webServers(3)))
	_, err := first.updated(third.changesFor(second.sum, second))
	assert.ErrorIs(t, err, errInvalidPool)
}

// The workers of a large fleet must not slow down a failover between voters.
func TestConfinedWorkersDoNotSlowDownVoters(t *testing.T) {
	voter := newTestCluster(t).pinned("a", "b", "c")[0]
	cfg := voter.config
	cfg.Pinned.Confined = make(map[string][]string)
	cfg.Pinned.Workers = make(map[string]bool)
	for _, m := range webServers(1000) {
		cfg.Pinned.Confined[m.NodeName] = nil
		cfg.Pinned.Workers[m.NodeName] = true
	}
	cfg.Peers = []string{"b" + testPort, "c" + testPort}
	m, err := New(cfg)
	require.NoError(t, err)

	toVoter, toWorker := m.registry.linkAt("b"+testPort), m.registry.linkAt(election.ConfinedHost("web0000"))
	assert.Equal(t, 2, toVoter.pacedPeers(), "peers that slow down the link to a voter")
	assert.Equal(t, newPace(2).Limit(), toVoter.pace.Limit(), "rate of the exchanges with a voter")
	assert.Equal(t, newPace(1002).Limit(), toWorker.pace.Limit(), "rate of the exchanges with a confined worker")
	assert.LessOrEqual(t, toWorker.untilDuplexPing(), confinedPingEvery, "time until the next ping of a confined worker")

	before := m.View()
	m.table.fail(toWorker.row, failureOf(errNotArrived), false)
	assert.Same(t, before, m.View(), "the change of a confined worker should wait for publishConfinedRows")
}
