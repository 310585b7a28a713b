package consul

import (
	"bytes"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// questions is how often the server was asked for the key.
func questions(d *server) int { return d.proxy.Requests()[http.MethodGet] }

// A server that mishandles blocking queries causes no busy loop and no false events.
func TestWatchDoesNotSpin(t *testing.T) {
	t.Parallel()
	consul := newServer(t)
	for name, next := range map[string]func(index int) int{
		"index 0":         func(int) int { return 0 },
		"same index":      func(i int) int { return i },
		"growing index":   func(i int) int { return i + 1 },
		"index goes back": func(i int) int { return i - 1 },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := consul.withProxy(t)
			d.proxy.SetFault(func(w http.ResponseWriter, r *http.Request) bool {
				index, err := strconv.Atoi(r.URL.Query().Get("index"))
				if err != nil { // not a blocking query
					index = 100
				}
				w.Header().Set("X-Consul-Index", strconv.Itoa(next(index)))
				w.Header().Set("X-Consul-LastContact", "0")
				w.WriteHeader(http.StatusNotFound)
				return true
			})
			start := time.Now()
			w := leasetest.StartWatch(t, d.open(t, nil))
			testutil.Await(t, "the tries are used up", func() bool { return questions(d) >= watchBurst+2 })
			n, took := questions(d), time.Since(start)
			if most := watchBurst + 1 + int(took/watchPause); n > most {
				t.Errorf("%d questions in %v, want at most %d", n, took, most)
			}
			if n := w.Heard.Load(); n != 1 {
				t.Errorf("changes were told %d times, want once: in the beginning", n)
			}
		})
	}
}

// Only changes of the election key are reported, also after a deletion or a restore.
func TestWatchReportsChanges(t *testing.T) {
	t.Parallel()
	d := newServer(t)
	s := d.open(t, nil)
	// A question that arrives after the servers were restored knows an index of the future,
	// and waits until its time is over.
	s.blocking = 3 * time.Second
	var awaited atomic.Value // the index in the newest question
	stale := d.count(func(r *http.Request) bool {
		awaited.Store(r.URL.Query().Get("index"))
		return r.Method == http.MethodGet && !r.URL.Query().Has("consistent")
	})
	w, start := leasetest.StartWatch(t, s), time.Now()
	saved, _, err := d.Admin.Snapshot().Save(nil)
	testutil.Must(t, err)
	defer saved.Close()
	snapshot, err := io.ReadAll(saved)
	testutil.Must(t, err)
	var told int32
	step := func(what string, do func()) {
		t.Helper()
		do()
		told++
		w.AwaitHeard(what, told)
	}
	step("the beginning", func() {})
	for _, prefix := range []string{s.OldRunning, s.OldClaims} {
		var writes []lease.KeyWrite
		for i := range 50 {
			writes = append(writes, lease.KeyWrite{Key: prefix + strconv.Itoa(i), Value: []byte("x")})
		}
		_, err := s.KV.Commit(leasetest.Context(t), nil, writes)
		testutil.Must(t, err)
	}
	step("a key by hand", func() { d.put(t, testKey, "by hand") })
	written, _, err := d.Admin.KV().Get(testKey, nil)
	testutil.Must(t, err)
	testutil.Await(t, "the next question", func() bool { return awaited.Load() == strconv.FormatUint(written.ModifyIndex, 10) })
	asked := questions(d)
	step("a deletion", func() {
		_, err := d.Admin.KV().Delete(testKey, nil)
		testutil.Must(t, err)
	})
	step("a key again", func() { d.put(t, testKey, "again") })
	step("the servers are restored", func() { testutil.Must(t, d.Admin.Snapshot().Restore(nil, bytes.NewReader(snapshot))) })
	step("a key after that", func() { d.put(t, testKey, "after") })
	// One more where the index went back, and where a wait was over.
	if n, most := questions(d)-asked, 5+int(time.Since(start)/s.blocking); n > most {
		t.Errorf("%d questions for 4 changes, want at most %d", n, most)
	}
	if n := stale.Load(); n > 0 {
		t.Errorf("%d reads were not consistent: a watch must go by what the servers agree on", n)
	}
}

// A blocking query that times out is repeated and reports no change.
func TestWatchWaits(t *testing.T) {
	t.Parallel()
	d := newServer(t)
	s := d.open(t, nil)
	s.blocking = 10 * time.Millisecond
	w := leasetest.StartWatch(t, s)
	testutil.Await(t, "several waits are over", func() bool { return questions(d) >= 5 })
	if n := w.Heard.Load(); n != 1 {
		t.Errorf("changes were told %d times, want once: in the beginning", n)
	}
}

// The watch ends if the server does not respond.
func TestWatchIsNotAnswered(t *testing.T) {
	t.Parallel()
	d := newServer(t)
	d.proxy.SetFault(func(w http.ResponseWriter, r *http.Request) bool {
		return r.URL.Query().Has("index") && realstore.Stall(time.Hour)(w, r)
	})
	s := d.open(t, nil)
	s.blocking = time.Millisecond // and the grace
	if err := leasetest.StartWatch(t, s).AwaitEnd(); err == nil || !strings.Contains(err.Error(), "blocking query timed out") {
		t.Errorf("it ends with %v", err)
	}
}
