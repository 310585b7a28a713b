package kubernetes

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	coordination "k8s.io/api/coordination/v1"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/kubernetes/packed"
	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// meddle changes the Lease as kubectl would, and retries after conflicts.
func (r *record) meddle(t *testing.T, change func(*coordination.Lease)) {
	t.Helper()
	testcluster.Eventually(t, "the Lease is changed by hand", func() error {
		l := r.stored(t)
		change(l)
		code, answer := r.Server.Request(t, r.token, http.MethodPut, r.LeasePath(leaseName), l)
		if code != http.StatusOK {
			return fmt.Errorf("%d %s", code, answer)
		}
		return nil
	})
}

// An edited duration below the renewal interval causes no takeover. The next renewal restores it.
func TestDurationByHand(t *testing.T) {
	t.Parallel()
	r := newRecord(t, kube.Get(t))
	c := leasetest.Start(t, r.timed(15*time.Second, 10*time.Second, 2*time.Second), 3, nil)
	_, unchanged := c.AwaitHold()
	for range 5 {
		r.meddle(t, func(l *coordination.Lease) { l.Spec.LeaseDurationSeconds = new(int32(1)) })
		testcluster.Eventually(t, "the duration is put right", func() error {
			if d := *r.stored(t).Spec.LeaseDurationSeconds; d != 15 {
				return fmt.Errorf("it is %d", d)
			}
			return nil
		})
	}
	c.AwaitFirings()
	unchanged()
}

// A foreign holder that does not renew is replaced after the duration in the record.
func TestForeignHolder(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	n := r.connect(t, "node-a", nil)
	hold := n.acquire()
	const foreign = "another-program-7d9f_0b6e"
	r.meddle(t, func(l *coordination.Lease) {
		l.Spec = coordination.LeaseSpec{HolderIdentity: new(foreign), LeaseDurationSeconds: new(int32(7))}
	})
	if _, err := n.Renew(n.ctx(), hold); !errors.Is(err, lease.ErrLost) || !strings.Contains(err.Error(), foreign) {
		t.Errorf("renewing a Lease that another program holds: %v", err)
	}
	seen, err := n.Read(n.ctx())
	testutil.Must(t, err)
	assert.Equal(t, foreign, seen.Record.Holder, "holder")
	assert.False(t, seen.Record.Own, "the record should not count as this node's")
	assert.Equal(t, 7*time.Second, seen.Record.TTL, "TTL")
	// After that time a node takes over.
	next, err := n.Acquire(n.ctx(), seen.Record)
	if err != nil || next.Token <= hold.Token {
		t.Errorf("taking it over: %+v, %v; the token was %d", next, err, hold.Token)
	}
}

// Foreign annotations leave no room. The leader keeps leading and reports the cause. The states can shrink, and
// grow again once there is room.
func TestForeignAnnotations(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	n := r.connect(t, "node-a", longTimes)
	hold := n.acquire()
	n.put(&hold, "before", rand.Text())
	const foreign = "example.org/notes"
	r.meddle(t, func(l *coordination.Lease) {
		annotate(l, foreign, strings.Repeat("x", packed.Limit-annotationSize(l, "")-len(foreign)-5))
	})
	hold = renewed(t, n, hold)
	if _, err := n.putErr(n.ctx(), &hold, "new", "1"); !errors.Is(err, store.ErrTooLarge) || !strings.Contains(err.Error(), "other annotations take 256 KiB") {
		t.Errorf("a new key without room: %v", err)
	}
	n.put(&hold, "before", "1")
	r.meddle(t, func(l *coordination.Lease) {
		if len(l.Annotations[foreign]) < packed.Limit/2 {
			t.Error("annotations of others were removed")
		}
		delete(l.Annotations, foreign)
	})
	n.put(new(renewed(t, n, hold)), "new", "1")
	n.release(hold)
}

// A proxy responds with a page, a redirect or another object. No node leads or skips a PreferLeader
// job, and one node leads afterwards.
func TestResponsesThatAreNotTheLease(t *testing.T) {
	t.Parallel()
	all := func(*http.Request) bool { return true }
	status, err := json.Marshal(map[string]any{"kind": "Status", "apiVersion": "v1", "status": "Success"})
	testutil.Must(t, err)
	for name, fault := range map[string]realstore.Fault{
		"page":   realstore.Answer(-1, all, http.StatusOK, "<html><body>Sign in to go on</body></html>"),
		"nobody": realstore.Answer(-1, all, http.StatusOK, ""),
		"object": realstore.Answer(-1, all, http.StatusOK, string(status)),
		"elsewhere": func(w http.ResponseWriter, q *http.Request) bool {
			http.Redirect(w, q, "/login", http.StatusFound)
			return true
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := startFaulty(t, false)
			f.AwaitLeader()
			f.AwaitFirings()
			before, start := f.requests(), time.Now()
			f.all(fault)
			f.AwaitNone(f.Nodes...)
			if sent, most := f.requests()-before, 3*(10+int(20*time.Since(start)/time.Second)); sent > most {
				t.Errorf("%d requests in %v, want at most %d", sent, time.Since(start), most)
			}
			f.all(nil)
			f.AwaitLeader()
			f.AwaitFirings()
		})
	}
}
