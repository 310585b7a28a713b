package kubernetes

import (
	"net/http"
	"testing"
	"time"

	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The shortest times that a configuration may have.
const (
	shortDuration = 4 * time.Second
	shortDeadline = 2 * time.Second
	shortRetry    = time.Second
)

const leaseName = "yacron2-leader"

// A conforming store passes the suite on a real API server, with no more rights than the
// documentation asks for, and with the one more that it speaks of.
func TestConformance(t *testing.T) {
	t.Parallel()
	server := kube.Get(t)
	for name, rules := range map[string][]realstore.Rule{
		"reading":  realstore.LeaderRules(leaseName),
		"watching": realstore.WatcherRules(leaseName),
	} {
		t.Run(name, func(t *testing.T) {
			if name == "reading" {
				testutil.Long(t, "most other tests run with these rights")
			}
			t.Parallel()
			leasetest.Run(t, func(t *testing.T) *leasetest.Setup { return newRecordFor(t, server, rules).setup() },
				func(t *testing.T) *leasetest.Setup { return newRecordFor(t, server, rules).lasting() })
		})
	}
}

// record is the Lease of one test.
type record struct {
	*realstore.Namespace
	token string
	link  func(testing.TB) *realstore.Proxy // makes the link of one node of a setup
}

// newRecord makes the Lease of one test, as one that is not new: the suite grants firings
// that were due before it.
func newRecord(tb testing.TB, server *realstore.APIServer) *record {
	tb.Helper()
	return newRecordFor(tb, server, realstore.LeaderRules(leaseName))
}

// newRecordFor makes the Lease for agents with these rights.
func newRecordFor(tb testing.TB, server *realstore.APIServer, rules []realstore.Rule) *record {
	tb.Helper()
	n := server.Namespace(tb)
	r := &record{Namespace: n, token: n.Account(tb, "agent", rules...)}
	r.link = func(tb testing.TB) *realstore.Proxy { return realstore.NewProxy(tb, server.URL) }
	server.Admin(tb, http.MethodPost, n.LeasePath(""), map[string]any{
		"apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
		"metadata": map[string]any{"name": leaseName, "annotations": map[string]string{claimsKey: encodeFloor(0)}}})
	return r
}

// setup has the shortest times.
func (r *record) setup() *leasetest.Setup { return r.timed(shortDuration, shortDeadline, shortRetry) }

// lasting has leases that outlast a test on a busy machine.
func (r *record) lasting() *leasetest.Setup { return r.timed(time.Minute, 30*time.Second, shortRetry) }

// timed returns the setup of a record with these times.
func (r *record) timed(duration, deadline, period time.Duration) *leasetest.Setup {
	return &leasetest.Setup{
		Backend: "kubernetes",
		Timing:  Timing(duration, deadline, period),
		Open: func(tb testing.TB, p leasetest.Process) leasetest.Client {
			link, cfg := r.link(tb), r.config(p)
			cfg.Kubeconfig = r.Kubeconfig(tb, link.URL(), r.token)
			cfg.Duration, cfg.RenewDeadline, cfg.RetryPeriod = duration, deadline, period
			store, err := New(cfg)
			testutil.Must(tb, err)
			return leasetest.Client{Store: store, Links: []*realstore.Proxy{link}}
		},
		Delete: r.remove,
		Kill:   r.Server.Kill,
	}
}

// config returns a configuration without credentials.
func (r *record) config(p leasetest.Process) Config {
	return Config{Identity: p.Identity, LeaseName: leaseName, Duration: shortDuration, RenewDeadline: shortDeadline,
		RetryPeriod: shortRetry, Logger: p.Logger, WallClock: p.Now}
}
