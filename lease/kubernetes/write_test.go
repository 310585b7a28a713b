package kubernetes

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	coordination "k8s.io/api/coordination/v1"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The holder writes no states where versions are no numbers: no later holder's would be higher.
func TestNonNumericResourceVersions(t *testing.T) {
	version := 0
	var stored *coordination.Lease
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		if !gets(q) {
			body, err := io.ReadAll(q.Body)
			assert.NoError(t, err, "reading the %s request", q.Method)
			l := new(coordination.Lease)
			assert.NoError(t, json.Unmarshal(body, l), "decoding the %s request: %s", q.Method, body)
			version++
			l.ResourceVersion, l.UID = "v"+string(rune('a'+version)), "uid"
			stored = l
		}
		if stored == nil {
			http.NotFound(w, q)
			return
		}
		if err := json.NewEncoder(w).Encode(stored); err != nil {
			t.Error(err)
		}
	}))
	defer server.Close()
	logged := new(strings.Builder)
	n := openBare(t, server.URL, logged)
	for range 2 {
		hold := n.acquire()
		if hold.Token != 0 {
			t.Errorf("the token is %d", hold.Token)
		}
		if _, err := n.putErr(n.ctx(), &hold, "job", "1"); err == nil || !strings.Contains(err.Error(), "are not numeric") {
			t.Errorf("a write without a token: %v", err)
		}
		n.release(hold)
	}
	if got := strings.Count(logged.String(), "are not numeric"); got != 1 {
		t.Errorf("that is logged %d times:\n%s", got, logged)
	}
}

// Concurrent renewals, states and @reboot records of two nodes all succeed.
func TestEverythingAtOnce(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	a, b := r.connect(t, "node-a", longTimes), r.connect(t, "node-b", longTimes)
	hold := a.acquire()
	a.proxy.SetFault(realstore.Conflicts(3))
	errs := make(chan error)
	calls := []func(i int) error{
		func(int) error { _, err := a.Renew(a.ctx(), hold); return err },
		func(i int) error { _, err := a.putErr(a.ctx(), &hold, "a", fmt.Sprint(i)); return err },
		func(i int) error { return a.MarkRan(a.ctx(), "v1:a", fmt.Sprint("a", i)) },
		func(i int) error { return b.MarkRan(b.ctx(), "v1:a", fmt.Sprint("b", i)) },
		func(i int) error { _, err := b.putErr(b.ctx(), nil, "b", fmt.Sprint(i)); return err },
		func(int) error { _, err := b.Read(b.ctx()); return err },
	}
	const times = 15
	// In one round, a renewal meets fewer than maxAttempts conflicts however slow the server is.
	for i := range times {
		for _, call := range calls {
			go func() { errs <- call(i) }()
		}
		for range calls {
			if err := <-errs; err != nil {
				t.Error(err)
			}
		}
	}
	s, err := a.Read(a.ctx())
	testutil.Must(t, err)
	if ran := s.Ran.Jobs("v1:a"); len(ran) != 2*times {
		t.Errorf("%d of %d one-shots are on record", len(ran), 2*times)
	}
	if got, want := fmt.Sprintf("%s %s", a.Peek("a"), a.Peek("b")), fmt.Sprint(times-1, times-1); got != want {
		t.Errorf("the values are %s, want %s", got, want)
	}
	final := r.stored(t)
	assert.Contains(t, []int{0, 1}, int(transitionsOf(final)), "transitions in the end")
	assert.Equal(t, a.id, holderOf(final), "holder in the end")
}
