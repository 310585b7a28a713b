package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	coordination "k8s.io/api/coordination/v1"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// putErr writes one value, and returns what was read for it.
func (n *node) putErr(ctx context.Context, hold *lease.Hold, key, value string) (read store.Read, err error) {
	errs := n.Update(ctx, hold, []string{key}, func(_ string, r store.Read) ([]byte, error) {
		read = r
		return []byte(value), nil
	})
	return read, errs[0]
}

func (n *node) put(hold *lease.Hold, key, value string) store.Read {
	n.t.Helper()
	read, err := n.putErr(n.ctx(), hold, key, value)
	testutil.Must(n.t, err)
	return read
}

func TestUpdateNeedsItsHold(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	a, b := r.connect(t, "node-a", longTimes), r.connect(t, "node-b", longTimes)
	hold := a.acquire()
	version := versionOf(r.stored(t))
	a.put(&hold, "job", "1")
	b.put(nil, "job", "2")
	if got := versionOf(r.stored(t)); got != version {
		t.Errorf("writes of states look like a renewal: the version was %s, and is %s", version, got)
	}
	b.acquire()
	if _, err := a.putErr(a.ctx(), &hold, "job", "3"); !errors.Is(err, lease.ErrLost) {
		t.Errorf("a write after the takeover: %v", err)
	}
	if got := a.put(nil, "job", "4"); string(got.Value) != "2" {
		t.Errorf("the value is %q", got.Value)
	}
}

// After a lost response, change is not called again: its first result may be stored.
func TestLostResponses(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	a, b := r.connect(t, "node-a", longTimes), r.connect(t, "node-b", longTimes)
	hold := a.acquire()
	for _, overwritten := range []bool{false, true} {
		lose, lost := a.proxy.LoseAnswers(1, puts), false
		a.proxy.SetFault(func(w http.ResponseWriter, q *http.Request) bool {
			if lost && overwritten {
				if _, err := b.putErr(q.Context(), nil, "job", "other"); err != nil {
					t.Error(err)
				}
			}
			lost = puts(q)
			return lose(w, q)
		})
		calls := 0
		errs := a.Update(a.ctx(), &hold, []string{"job"}, func(string, store.Read) ([]byte, error) { calls++; return []byte("own"), nil })
		if calls != 1 || (errs[0] != nil) != overwritten {
			t.Errorf("overwritten=%t: %d calls of change, error %v", overwritten, calls, errs[0])
		}
	}
	a.proxy.SetFault(a.proxy.LoseAnswers(1, puts))
	a.release(hold)
}

// A second read would give a busy leader the time to write first again.
func TestOutdatedFollowerReadsOnce(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	leader, follower := r.connect(t, "node-a", longTimes), r.connect(t, "node-b", longTimes)
	hold := leader.acquire()
	follower.put(nil, "job", "1")
	leader.put(&hold, "job", "2")

	before := follower.proxy.Requests()[http.MethodGet]
	read := follower.put(nil, "job", "3")
	assert.Equal(t, "2", string(read.Value), "the value that the follower has replaced")
	assert.Equal(t, 1, follower.proxy.Requests()[http.MethodGet]-before, "reads of the follower")
}

func TestChangesOmitsOwnWrites(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	a, b := r.connect(t, "node-a", longTimes), r.connect(t, "node-b", longTimes)
	changes := func(want ...string) {
		t.Helper()
		got, err := a.Changes(a.ctx())
		slices.Sort(got)
		if err != nil || !slices.Equal(got, want) {
			t.Fatalf("got %q, %v; want %q", got, err, want)
		}
	}
	b.put(nil, "kept", "1")
	b.put(nil, "removed", "1")
	changes("kept", "removed")
	old := r.stored(t)
	b.put(nil, "removed", "")
	b.put(nil, "new", "1")
	a.put(nil, "own", "1")
	changes("new", "removed")
	assert.ElementsMatch(t, []string{"kept", "new", "own"}, a.PeekKeys(""), "all keys")
	assert.Equal(t, []string{"new"}, a.PeekKeys("n"), "keys with a prefix")

	a.mu.Lock()
	a.setLatest(old, false) // a late event of the watch
	a.mu.Unlock()
	if got := a.Peek("own"); string(got) != "1" {
		t.Errorf("an old copy has replaced the value: %q", got)
	}
	r.remove(t)
	if _, err := a.Read(a.ctx()); err != nil {
		t.Fatal(err)
	}
	changes("kept", "new", "own")
}

// Renewals go on while both nodes write without a pause, and while a change is slow.
func TestUpdatesDoNotStarveRenewals(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	a, b := r.connect(t, "node-a", longTimes), r.connect(t, "node-b", longTimes)
	hold := a.acquire()
	if errs := a.Update(a.ctx(), &hold, []string{"job"}, func(string, store.Read) ([]byte, error) {
		_, err := a.Renew(a.ctx(), hold)
		return nil, err
	}); errs[0] != nil {
		t.Fatal(errs[0])
	}
	var wg sync.WaitGroup
	var done atomic.Bool
	defer wg.Wait()
	defer done.Store(true)
	for n, hold := range map[*node]*lease.Hold{a: &hold, b: nil} {
		wg.Go(func() {
			for i := 0; !done.Load(); i++ {
				if _, err := n.putErr(n.ctx(), hold, n.id, fmt.Sprint(i)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	for range 20 {
		renewed(t, a, hold)
	}
}

func TestStatesOfALaterVersionAreKept(t *testing.T) {
	for key, text := range map[string]string{statesKey: "2:later", claimsKey: "AgAAAAAA"} {
		r := newRecord(t, kube.Get(t))
		r.edit(t, func(l *coordination.Lease) { annotate(l, key, text) })
		a := r.connect(t, "node-a", longTimes)
		hold := a.acquire()
		_, err := a.putErr(a.ctx(), &hold, "job", "1")
		assert.ErrorContains(t, err, key, "the error should name the annotation")
		assert.ErrorContains(t, err, "version", "writing over %s of a later version", key)
		a.release(renewed(t, a, hold))
		if got := r.stored(t).Annotations[key]; got != text {
			t.Errorf("%s was changed to %q", key, got)
		}
	}
}
