package agent

import (
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/realstore"
	"github.com/yacron2/yacron2/test/testutil"
)

// onConsul starts a Consul, and returns a function that writes the cluster section of a node on it.
func onConsul(t *testing.T) func(name string) string {
	t.Helper()
	url := realstore.StartConsul(t, realstore.ConsulOptions{}).URL
	return func(name string) string {
		return "cluster: {nodeName: " + name + ", backend: consul, consul: {address: '" + url + "', sessionTTL: 30}}\n" // a call may take a sixth of it
	}
}

// leaseholder runs an agent that leads by a lease, and has claimed a firing.
func leaseholder(t *testing.T) *testAgent {
	t.Helper()
	a := startNode(t, "node-l", `jobs:
- {name: tick, schedule: "* * * * * * *", command: "true", clusterPolicy: Leader}
`, "", map[string]string{"cluster.yaml": onConsul(t)("node-l")})
	testutil.Await(t, "a state and a page of records are written", func() bool {
		_, text := a.request("GET", "/metrics", nil)
		return strings.Contains(text, "yacron2_lease_claim_count ") && strings.Contains(text, "yacron2_lease_page_count ")
	})
	return a
}

// The API's view of a lease, and of a cluster whose nodes know only the store.
func TestLeaseOverTheAPI(t *testing.T) {
	t.Parallel()
	a := leaseholder(t)
	c, err := a.client.Cluster(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if !c.IsLeader || c.Leader != "node-l" || !c.Quorate || c.ClusterSize != 1 || c.Quorum != 1 || len(c.Peers) != 0 || c.Conflict || !c.ElectLeader || c.Backend != "consul" {
		t.Errorf("cluster: %+v", c)
	}
	if c.Lease == nil || c.Lease.Identity != "node-l" || c.Lease.Holder != "node-l" || c.Lease.Expiry.IsZero() ||
		c.Lease.Detail["key"] != "yacron2/leader" || c.Lease.Detail["session"] == nil {
		t.Errorf("lease: %+v", c.Lease)
	}
	if fleet, err := a.client.Fleet(t.Context()); err != nil || fleet.Enabled {
		t.Errorf("fleet: %+v, %v", fleet, err)
	}
}
