// Package contacttest is the conformance suite of MakeContact and Absence, the methods of scheduler.Coordinator on
// which lostAfter depends. Each backend calls [Run] from its own tests. The cases are the premises of the argument "Why a
// run with lostAfter ends before it is given up" in package core.
//
// The runner is the node of a run, and the observer is the node that may give the run up. Witnesses acknowledge the
// runner's messages. They are the voters of a gossip cluster, or the lease store.
package contacttest

import (
	"context"
	"testing"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/test/lib/simnet"
)

// Setup describes a cluster.
type Setup struct {
	// Nodes are started in this order.
	Nodes []string
	// Witnesses are either three of the nodes, or one store. If the runner is a witness, it must be the first one. If the
	// observer is a witness, it must be the last one.
	Witnesses        []string
	Runner, Observer string
	// Prepare is called in the bubble of each case, and creates a cluster in which no node runs yet.
	Prepare func(*testing.T, *Network) StartFunc
}

// StartFunc starts a process. The process finds the data that earlier processes of its node have stored.
type StartFunc func(Process) Node

// Process holds the settings of one process of a node.
type Process struct {
	Name     string
	Holder   core.Holder
	JobSetID string
	Now      func() time.Time // the wall clock
}

// Node is a running process.
type Node interface {
	MakeContact(ctx context.Context) (age time.Duration, err error)
	Absence(ctx context.Context, holder core.Holder) (time.Duration, error)
	SetDrained(nodes []string)
	// Crash ends the process and its goroutines without notifying any other host.
	Crash()
}

// Run checks each premise on a new cluster, in a synctest bubble. No other test may run at the same time.
func Run(t *testing.T, s Setup) {
	for _, p := range premises {
		if p.needsVoters && len(s.Witnesses) == 1 {
			continue
		}
		t.Run(p.name, func(t *testing.T) {
			simnet.Bubble(t, func(t *testing.T) { p.check(startCluster(t, s, p)) })
		})
	}
}

// startCluster starts the nodes that a case needs, and lets them connect.
func startCluster(t *testing.T, s Setup, p premise) *cluster {
	c := &cluster{Setup: s, t: t, net: new(Network), nodes: make(map[string]Node)}
	t.Cleanup(func() {
		for name := range c.nodes {
			c.crash(name)
		}
		pass(time.Minute) // The last timers must fire before the bubble ends.
	})
	c.startNode = s.Prepare(t, c.net)
	for _, name := range s.Nodes {
		if name != s.Runner || !p.startsRunner {
			c.start(c.process(name))
		}
	}
	pass(settleTime)
	return c
}
