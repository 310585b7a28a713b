package netcluster

import (
	"testing"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// peerPort is the gossip port of every agent. Each has its own host.
const peerPort = "9443"

// Cluster is a cluster in which each node has its own host, named after the node.
type Cluster struct {
	*testcluster.Cluster
	Net *Net
}

// NewCluster creates the network and the configuration of a cluster whose peers are host names.
func NewCluster(tb testing.TB, o testcluster.Options) *Cluster {
	tb.Helper()
	if o.Names == nil {
		o.Names = Names(3)
	}
	// Create the network first, so that it is removed after the agents have stopped.
	n := New(tb, o.Names...)
	o.Places = func(name string) testcluster.Place {
		return testcluster.Place{
			Listen: "0.0.0.0:" + peerPort, Address: name + ":" + peerPort, Prefix: n.Prefix(name),
		}
	}
	return &Cluster{Cluster: testcluster.New(tb, o), Net: n}
}

// Names returns n node names in order of election priority.
func Names(n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = "yacron-" + string(rune('a'+i))
	}
	return names
}
