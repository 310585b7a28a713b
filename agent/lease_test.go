package agent

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testutil"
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
	assert.Equal(t, "consul", c.Backend, "backend")
	assert.True(t, c.ElectLeader, "the cluster should elect a leader")
	assert.True(t, c.IsLeader, "the node should be the leader")
	assert.Equal(t, api.NullString("node-l"), c.Leader, "leader")
	assert.True(t, c.Quorate, "the cluster should have a quorum")
	assert.Equal(t, 1, c.ClusterSize, "cluster size")
	assert.Equal(t, 1, c.Quorum, "quorum")
	assert.Empty(t, c.Peers, "peers")
	assert.False(t, c.Conflict, "the cluster should not have a conflict")

	require.NotNil(t, c.Lease, "lease")
	assert.Equal(t, "node-l", c.Lease.Identity, "identity of the node")
	assert.Equal(t, api.NullString("node-l"), c.Lease.Holder, "holder of the lease")
	assert.False(t, c.Lease.Expiry.IsZero(), "the lease should have an expiry")
	assert.Equal(t, "yacron2/leader", c.Lease.Detail["key"], "key of the lease")
	assert.NotNil(t, c.Lease.Detail["session"], "session of the lease")
	if fleet, err := a.client.Fleet(t.Context()); err != nil || fleet.Enabled {
		t.Errorf("fleet: %+v, %v", fleet, err)
	}
}
