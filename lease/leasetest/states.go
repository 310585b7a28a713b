package leasetest

import (
	"testing"

	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/store/storetest"
)

// RunStates runs the suite of package storetest on three Managers. Its fault resets the connections of one of them.
func RunStates(t *testing.T, s *Setup) {
	t.Helper()
	c := startIdle(t, s, 3, nil)
	c.AwaitLeader()
	var stores []store.Store
	for _, n := range c.Nodes {
		stores = append(stores, n.Manager)
	}
	faults := 0
	storetest.Run(t, stores, func() {
		n := c.Nodes[faults%len(c.Nodes)]
		faults++
		n.Cut()
		n.Heal()
	})
}
