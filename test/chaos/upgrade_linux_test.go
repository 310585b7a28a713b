package chaos

import (
	"syscall"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// upgrades returns a restart of each node with the current version. They divide the time of the bursts evenly, so that each
// mix of versions gets its share of the other faults.
func (p planner) upgrades(phases []phase) []step {
	if !p.setup.Upgrades {
		return nil
	}
	bursts := burstsOf(phases)
	length := bursts[0].length // of each burst
	share := length * time.Duration(len(bursts)) / time.Duration(len(p.setup.Nodes)+1)
	var steps []step
	for i, node := range p.shuffled() {
		elapsed := share * time.Duration(i+1)
		at := bursts[elapsed/length].at + elapsed%length
		steps = append(steps, step{at: at, length: p.between(0.2, 1), fault: judge.Stop, nodes: []string{node}, upgrade: true})
	}
	return steps
}

// upgrade restarts a node with the current version, as soon as it is up. A node that has crashed already returns
// with that version.
func (r *run) upgrade(s step) {
	r.cluster.Node(s.nodes[0]).UseBinary("")
	if len(r.up(s.nodes)) == 0 {
		r.schedule(now().Add(time.Second), func() { r.upgrade(s) })
		return
	}
	r.t.Logf("%s: %s is upgraded", now().Format(time.TimeOnly), s.nodes[0])
	s.upgrade = false
	r.perform(s)
}

// handOver begins an upgrade in place to the same binary, and returns a function that waits for the new agent.
func (r *run) handOver(n *testcluster.Node) (await func()) {
	tookOver := n.LoggedAfter(len(n.Log()), "took over from the previous agent")
	n.Signal(syscall.SIGUSR2)
	return func() {
		if err := testutil.Within(testcluster.Patience, testutil.Every(100*time.Millisecond)).Poll(tookOver); err != nil {
			r.problem("the upgrade in place has failed: %v", err)
		}
		r.awaitAPI(n)
		r.setHalted(n, false)
	}
}
