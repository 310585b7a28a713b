package consul

import (
	"os"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// anyServer returns the server at YACRON2_TEST_CONSUL_ADDR, with CONSUL_HTTP_TOKEN as the token, or else a
// newServer without the proxy. The keys of its records begin with yacron2/leader-test-, and are removed again.
func anyServer(t *testing.T) *server {
	t.Helper()
	address, token := os.Getenv("YACRON2_TEST_CONSUL_ADDR"), os.Getenv("CONSUL_HTTP_TOKEN")
	if address == "" {
		c := newServer(t)
		c.url = c.URL
		return c
	}
	config := api.DefaultNonPooledConfig()
	config.Address = address
	admin, err := api.NewClient(config)
	testutil.Must(t, err)
	return &server{Consul: &realstore.Consul{Admin: admin}, url: address, token: token}
}

func TestConformance(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		start func(*testing.T) *server
		ttl   time.Duration // with which a session ends after 20 s
	}{"late": {anyServer, MinTTL}, "early": {earlyServer, 2 * MinTTL}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := row.start(t)
			leasetest.Run(t, c.withTTL(row.ttl).setup, c.withTTL(lasting).setup)
		})
	}
}

// Sessions end as early as they may: no node leads for longer than that.
func TestManagersWithEarlyExpiry(t *testing.T) {
	t.Parallel()
	c := earlyServer(t)
	leasetest.RunManagers(t, c.setup, c.withTTL(lasting).setup)
}

func TestManagers(t *testing.T) {
	testutil.Long(t, "sessions take 20 s to expire")
	t.Parallel()
	c := anyServer(t)
	leasetest.RunManagers(t, c.setup, c.withTTL(lasting).setup)
}

func TestFaults(t *testing.T) {
	t.Parallel()
	own := func(t *testing.T) *leasetest.Setup { return newServer(t).setup(t) }
	leasetest.RunFaults(t, own, anyServer(t).setup)
	leasetest.RunOutages(t, own)
}

func TestLargestStates(t *testing.T) {
	testutil.Long(t, "it writes 10,000 states")
	t.Parallel()
	leasetest.RunLimits(t, anyServer(t).setup(t))
}

func TestStates(t *testing.T) {
	t.Parallel()
	c := anyServer(t)
	leasetest.RunStates(t, c.setup(t))
	leasetest.RunFences(t, c.withTTL(lasting).setup(t), func(s lease.Store) *lease.Records { return s.(*Store).Records })
}
