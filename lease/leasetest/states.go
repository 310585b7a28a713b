package leasetest

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/store/storetest"
	"github.com/yacron2/yacron2/test/testcluster"
	"github.com/yacron2/yacron2/test/testutil"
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

// RunFences checks the fence of a Store with lease.Buckets after claims of an old version, and after a loss of data.
// records returns the Records of such a Store.
func RunFences(t *testing.T, s *Setup, records func(lease.Store) *lease.Records) {
	t.Helper()
	c := s.open(t, 0)
	r := records(c.Store)
	must := func(_ any, err error) {
		t.Helper()
		testutil.Must(t, err)
	}
	for i := range 70 { // more than one transaction removes
		must(r.KV.Commit(c.ctx(), nil, []lease.KeyWrite{{Key: fmt.Sprintf("%s20200101T000000.%09dZ/0", r.Claims, i), Value: []byte("{}")}}))
	}
	hold := c.acquire()
	fence := func() (at time.Time) {
		t.Helper()
		must(nil, c.Update(c.ctx(), &hold, []string{"job"}, func(_ string, read store.Read) ([]byte, error) {
			at = time.UnixMilli(int64(read.Fence))
			return []byte("state"), nil
		})[0])
		return at
	}
	claimed := time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	if at := fence(); !at.Equal(claimed) {
		t.Errorf("the fence is at %v, want %v", at, claimed)
	}
	must(nil, c.Tidy(c.ctx(), hold, time.Now().Add(time.Hour)))
	if left, err := r.KV.Keys(c.ctx(), r.Claims); len(left) > 0 || err != nil || !fence().Equal(claimed) {
		t.Errorf("after Tidy, %d claims are left and the fence is at %v: %v", len(left), fence(), err)
	}
	lost := time.Now().Truncate(time.Millisecond)
	states := strings.Replace(r.Claims, "claims/", "state/", 1)
	must(r.KV.Commit(c.ctx(), nil, []lease.KeyWrite{{Key: states + "head"}, {Key: states + "00"}}))
	if at := fence(); at.Before(lost) {
		t.Errorf("after a loss at %v, the fence is at %v", lost, at)
	}
}
