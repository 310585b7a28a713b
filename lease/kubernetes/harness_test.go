package kubernetes

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// node is a process with its Lease on the real API server, behind a proxy of its own.
type node struct {
	*Store
	t     *testing.T
	proxy *realstore.HTTPProxy
}

// connect connects a process of the name. adapt may change its configuration.
func (r *record) connect(t *testing.T, name string, adapt func(*Config)) *node {
	t.Helper()
	proxy := realstore.NewHTTPProxy(t, r.Server.URL, r.Server.CA)
	p := leasetest.First(t)
	p.NodeName, p.InstanceID = name, "instance-of-"+name
	cfg := r.config(p)
	cfg.Kubeconfig = r.Kubeconfig(t, proxy.URL(), r.token)
	if adapt != nil {
		adapt(&cfg)
	}
	return &node{Store: leasetest.Open(t, New, cfg), t: t, proxy: proxy}
}

// longTimes leaves one try of a write the time that a busy machine takes for it: a try that
// takes too long is followed by another one.
func longTimes(c *Config) {
	c.Duration, c.RenewDeadline, c.RetryPeriod = 60*time.Second, 30*time.Second, 2*time.Second
}

// limited returns a context for one call.
func limited(t *testing.T, limit time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	t.Cleanup(cancel)
	return ctx
}

// expiring is a context whose deadline is triggered by the test.
type expiring struct {
	context.Context
	over chan struct{}
	once sync.Once
}

func newExpiring(t *testing.T) *expiring {
	t.Helper()
	e := &expiring{Context: t.Context(), over: make(chan struct{})}
	t.Cleanup(e.end)
	return e
}

func (e *expiring) end()                  { e.once.Do(func() { close(e.over) }) }
func (e *expiring) Done() <-chan struct{} { return e.over }
func (e *expiring) Err() error {
	select {
	case <-e.over:
		return context.DeadlineExceeded
	default:
		return nil
	}
}

func (n *node) ctx() context.Context { return limited(n.t, 20*time.Second) }

func (n *node) acquire() lease.Hold { n.t.Helper(); return leasetest.Acquire(n.t, n) }

func (n *node) release(hold lease.Hold) {
	n.t.Helper()
	testutil.Must(n.t, n.Release(n.ctx(), hold))
}

// stored returns the Lease as the API server has it.
func (r *record) stored(t *testing.T) *coordination.Lease {
	t.Helper()
	l := new(coordination.Lease)
	testutil.Must(t, json.Unmarshal(r.Server.Admin(t, http.MethodGet, r.LeasePath(leaseName), nil), l))
	return l
}

// edit changes the Lease as kubectl would.
func (r *record) edit(t *testing.T, change func(*coordination.Lease)) {
	t.Helper()
	l := r.stored(t)
	change(l)
	r.Server.Admin(t, http.MethodPut, r.LeasePath(leaseName), l)
}

func (r *record) remove(tb testing.TB) {
	tb.Helper()
	r.Server.Admin(tb, http.MethodDelete, r.LeasePath(leaseName), nil)
}

// puts and gets match requests.
func puts(r *http.Request) bool { return r.Method == http.MethodPut }
func gets(r *http.Request) bool { return r.Method == http.MethodGet }

// openBare connects a process to a server that asks for no credentials.
func openBare(t *testing.T, url string, logged io.Writer, changes ...func(*Config)) *node {
	t.Helper()
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	text := fmt.Sprintf(`{"apiVersion":"v1","kind":"Config","current-context":"x","clusters":[{"name":"x","cluster":{"server":%q}}],`+
		`"contexts":[{"name":"x","context":{"cluster":"x","namespace":"jobs"}}]}`, url)
	testutil.Must(t, os.WriteFile(kubeconfig, []byte(text), 0o600))
	cfg := Config{Identity: lease.Identity{NodeName: "node-a", InstanceID: "a"}, LeaseName: leaseName, Kubeconfig: kubeconfig,
		Duration: shortDuration, RenewDeadline: shortDeadline, RetryPeriod: shortRetry,
		Logger: hclog.New(&hclog.LoggerOptions{Level: hclog.Debug, Output: io.MultiWriter(logged, t.Output())})}
	for _, change := range changes {
		change(&cfg)
	}
	store := leasetest.Open(t, New, cfg)
	return &node{Store: store, t: t}
}

// renewed renews a hold, which must be valid.
func renewed(t *testing.T, n *node, hold lease.Hold) lease.Hold {
	t.Helper()
	hold, err := n.Renew(n.ctx(), hold)
	testutil.Must(t, err)
	return hold
}
