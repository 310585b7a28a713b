package contacttest

import (
	"sync"
	"time"

	"github.com/yacron2/yacron2/test/lib/simnet"
)

const (
	usualLatency = time.Millisecond
	// slowLatency is below the timeouts of all backends.
	slowLatency = 300 * time.Millisecond
)

// Network holds the faults of the links between nodes and witnesses. A backend applies them to all its messages.
type Network struct {
	simnet.Cuts[string]
	slow sync.Map // the set of slow links
}

// Latency returns how long a message takes that is sent now.
func (n *Network) Latency(from, to string) time.Duration {
	if _, slow := n.slow.Load([2]string{from, to}); slow {
		return slowLatency
	}
	return usualLatency
}

// slowDown delays the messages from one host to another, but not the opposite direction.
func (n *Network) slowDown(from, to string) { n.slow.Store([2]string{from, to}, true) }
