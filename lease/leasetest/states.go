package leasetest

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"fmt"
	"slices"
	"testing"

	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/store/storetest"
	"github.com/yacron2/yacron2/test/lib/testcluster"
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

// RunLimits writes the states of ten thousand jobs with the longest names at once, beside the largest state of
// lease.Buckets. No request may exceed the store's limits, although nothing can be compressed.
func RunLimits(t *testing.T, s *Setup) {
	t.Helper()
	c := startIdle(t, s, 2, nil)
	random := func(n int) []byte {
		data := make([]byte, n)
		_, _ = rand.Read(data) // never fails
		return data
	}
	want := map[string][]byte{"largest": random(256 << 10)}
	keys := []string{"largest"}
	for range 10_000 {
		keys = append(keys, string(random(128)))
		want[keys[len(keys)-1]] = random(100)
	}
	for i, n := range c.Nodes {
		left := slices.Clone(keys)
		storeMore := func() error {
			read := map[string][]byte{}
			errs := n.Manager.Update(t.Context(), left, func(key string, r store.Read) ([]byte, error) {
				read[key] = r.Value
				return want[key], nil
			})
			var failed []string
			for k, key := range left {
				if errs[k] != nil {
					failed = append(failed, key)
				} else if i > 0 && !bytes.Equal(read[key], want[key]) {
					t.Fatalf("%s does not read the value of %q", n.NodeName, key)
				}
			}
			if len(failed) == len(left) {
				return fmt.Errorf("%d are left: %w", len(left), cmp.Or(errs...))
			}
			left = failed
			return nil
		}
		for len(left) > 0 { // a busy machine needs several calls
			testcluster.Eventually(t, "more keys are stored", storeMore)
		}
	}
}
