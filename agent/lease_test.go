package agent

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/consuldouble"
	"github.com/yacron2/yacron2/lease/kubernetes"
	"github.com/yacron2/yacron2/scheduler"
)

// What a configuration lets pass, the backend has room for.
func TestRoomOfALease(t *testing.T) {
	if config.MaxLeaseJobs != kubernetes.MaxJobs {
		t.Errorf("a configuration may have %d Leader jobs, a Lease has room for %d", config.MaxLeaseJobs, kubernetes.MaxJobs)
	}
}

// A lease store claims the firings of as many PreferLeader jobs as there is room beside the
// Leader jobs.
func TestUnclaimedJobs(t *testing.T) {
	set := jobSet{jobs: map[string]*scheduler.Job{}}
	add := func(prefix string, n int, policy election.Policy, enabled bool) {
		for i := range n {
			set.jobs[fmt.Sprint(prefix, i)] = &scheduler.Job{ClusterPolicy: policy, Enabled: enabled}
		}
	}
	add("leader", config.MaxLeaseJobs-2, election.Leader, true)
	add("off", 5, election.Leader, false)
	add("every", 5, election.EveryNode, true)
	add("prefer", 2, election.PreferLeader, true)
	if names := set.unclaimed(); names != nil {
		t.Errorf("there is room for all, and these are not claimed: %v", names)
	}
	add("prefer", 4, election.PreferLeader, true)
	if got, want := set.unclaimed(), map[string]bool{"prefer2": true, "prefer3": true}; !maps.Equal(got, want) {
		t.Errorf("not claimed: %v, want %v", got, want)
	}
}

// leaseholder runs an agent that leads by a lease, and has claimed a firing.
func leaseholder(t *testing.T) *testAgent {
	t.Helper()
	d, err := consuldouble.Start(consuldouble.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(d.Close)
	a := startNode(t, "node-l", `jobs:
- {name: tick, schedule: "* * * * * * *", command: "true", clusterPolicy: Leader}
`, "", map[string]string{"cluster.yaml": "cluster:\n  nodeName: node-l\n  backend: consul\n  consul: {address: '" + d.URL() + "', sessionTTL: 10}\n"})
	eventually(t, "a firing is claimed", func() bool {
		_, text := a.request("GET", "/metrics", nil)
		return strings.Contains(text, "yacron2_lease_claim_count ")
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
