package leasetest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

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
		must(r.KV.Commit(c.ctx(), nil, []lease.KeyWrite{{Key: fmt.Sprintf("%s20200101T000000.%09dZ/0", r.OldClaims, i), Value: []byte("{}")}}))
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
	left, err := r.KV.Keys(c.ctx(), r.OldClaims)
	testutil.Must(t, err)
	if len(left) > 0 {
		t.Errorf("after a write, %d claims are left, want none", len(left))
	}
	if at := fence(); !at.Equal(claimed) {
		t.Errorf("after a write, the fence is at %v, want %v", at, claimed)
	}
	lost := time.Now().Truncate(time.Millisecond)
	states := strings.Replace(r.OldClaims, "claims/", "state/", 1)
	must(r.KV.Commit(c.ctx(), nil, []lease.KeyWrite{{Key: states + "head"}, {Key: states + "00"}}))
	if at := fence(); at.Before(lost) {
		t.Errorf("after a loss at %v, the fence is at %v", lost, at)
	}
}
