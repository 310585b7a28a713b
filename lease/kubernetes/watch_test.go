package kubernetes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// watched counts the watches that are asked for, and answers them unless f leaves them to
// the server.
func watched(n *atomic.Int32, f realstore.Fault) realstore.Fault {
	return func(w http.ResponseWriter, r *http.Request) bool {
		if !r.URL.Query().Has("watch") {
			return false
		}
		n.Add(1)
		return f != nil && f(w, r)
	}
}

// A watch reports other holders, but not renewals, states or this process's own holds.
func TestWatchReportsNewHolders(t *testing.T) {
	r := newRecordFor(t, kube.Get(t), realstore.WatcherRules(leaseName))
	a, b := r.connect(t, "node-a", longTimes), r.connect(t, "node-b", longTimes) // a repeated acquisition is another hold
	w := leasetest.StartWatch(t, b)
	w.AwaitHeard("the Lease as it is", 1)
	hold := a.acquire()
	w.AwaitHeard("a holder", 2)
	for i := range 5 {
		hold = renewed(t, a, hold)
		a.put(&hold, "job", fmt.Sprint(i))
	}
	a.release(hold)
	w.AwaitHeard("a release", 3)
	mine := b.acquire()
	mine = renewed(t, b, mine)
	b.release(mine)
	w.AwaitHeard("its own release", 4) // nobody holds it: that may be of use
	a.acquire()
	w.AwaitHeard("the next holder", 5)
	r.remove(t)
	w.AwaitHeard("a deletion", 6)
	a.acquire()
	w.AwaitHeard("a Lease that is new", 7)
}

// A forbidden watch is not retried.
func TestWatchIsNotAllowed(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	n := r.connect(t, "node-a", nil)
	var asked atomic.Int32
	n.proxy.SetFault(watched(&asked, nil))
	w := leasetest.StartWatch(t, n)
	testutil.Await(t, "a watch is refused", n.unwatched.Load)
	w.Stop()
	w = leasetest.StartWatch(t, n)
	if err := w.Stop(); !errors.Is(err, context.Canceled) {
		t.Errorf("the watch ended with %v", err)
	}
	if n := asked.Load(); n != 1 {
		t.Errorf("the server was asked %d times, want once", n)
	}
	if n := w.Heard.Load(); n != 0 {
		t.Errorf("%d changes were told without a watch", n)
	}
}

// A watch ends with the cause after a connection failure or an unexpected event.
func TestWatchEnds(t *testing.T) {
	t.Parallel()
	r := newRecordFor(t, kube.Get(t), realstore.WatcherRules(leaseName))
	for _, test := range []struct {
		name, want string
		fault      realstore.Fault
	}{
		{"gone", "too old resource version", realstore.Answer(-1, gets, http.StatusOK,
			`{"type":"BOOKMARK","object":{}}{"type":"ERROR","object":{"kind":"Status","code":410,"reason":"Expired","message":"too old resource version"}}`)},
		{"page", "invalid character '<'", realstore.Answer(-1, gets, http.StatusOK, "<html>Sign in</html>")},
		{"end", "EOF", realstore.Answer(-1, gets, http.StatusOK, "")},
		{"gateway", "502", realstore.Answer(-1, gets, http.StatusBadGateway, "<html>Bad Gateway</html>")},
		{"endless", "unexpected EOF", func(w http.ResponseWriter, _ *http.Request) bool {
			text := []byte(`{"type":"`)
			for {
				if _, err := w.Write(text); err != nil {
					return true
				}
				text = bytes.Repeat([]byte("x"), 1<<16)
			}
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			n := r.connect(t, "node-a", longTimes)
			var asked atomic.Int32
			n.proxy.SetFault(watched(&asked, test.fault))
			w := leasetest.StartWatch(t, n)
			if err := w.AwaitEnd(); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("it ends with %v, want words like %q", err, test.want)
			}
			if n := asked.Load(); n != 1 {
				t.Errorf("the server was asked %d times", n)
			}
		})
	}
	for _, test := range []struct {
		name, want string
		lose       func(*node)
	}{
		{"reset", "reset", func(n *node) { n.proxy.Reset() }},
		{"blocked", "no events for 8s", func(n *node) { n.proxy.Block() }},
	} {
		t.Run(test.name, func(t *testing.T) {
			n := r.connect(t, "node-a", nil)
			w := leasetest.StartWatch(t, n)
			w.AwaitHeard("the Lease as it is", 1)
			test.lose(n)
			if err := w.AwaitEnd(); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("it ends with %v, want words like %q", err, test.want)
			}
		})
	}
}

// With the right to watch, a hand-over does not wait for the next read.
func TestHandOverByWatch(t *testing.T) {
	t.Parallel()
	r := newRecordFor(t, kube.Get(t), realstore.WatcherRules(leaseName))
	// Reads are so far apart that they play no part.
	const period = 9 * time.Second
	c := leasetest.Start(t, r.timed(60*time.Second, 50*time.Second, period), 5, nil)
	for range len(c.Nodes) - 1 {
		leader, _ := c.AwaitLeader()
		c.AwaitFirings()
		leader.Stop(t)
		next, took := c.AwaitLeader()
		t.Logf("%s leads after %v; reads are %v apart", next.NodeName, took, period)
	}
}

// A query in the server's address does not hide the parameters of a watch.
func TestWatchReplacesQueryOfAddress(t *testing.T) {
	watch := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, q *http.Request) {
		watch <- q.URL.Query().Get("fieldSelector")
	}))
	defer server.Close()
	n := openBare(t, server.URL+"?timeout=32s", io.Discard)
	if err := n.Watch(n.ctx(), func() {}); !errors.Is(err, io.EOF) {
		t.Fatalf("the watch ended with %v, want EOF", err)
	}
	if got, want := <-watch, "metadata.name="+leaseName; got != want {
		t.Errorf("fieldSelector is %q, want %q", got, want)
	}
}
