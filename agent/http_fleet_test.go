package agent

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestFleetWithoutACluster(t *testing.T) {
	a := startAgent(t, someJobs, "")
	if _, body := a.request("GET", "/fleet", nil); body != `{"enabled":false,"nodes":[]}` {
		t.Errorf("got %s", body)
	}
}

func TestFleetTellsOfAllNodes(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, someJobs, "")
	awaitLeader(t, agents)
	a, b := agents[0], agents[1]
	ctx := t.Context()
	if err := b.client.Start(ctx, "long"); err != nil {
		t.Fatal(err)
	}
	if err := b.client.Start(ctx, "daily job"); err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "one node tells what runs on the other", func() bool {
		fleet, err := a.client.Fleet(ctx)
		if err != nil {
			t.Fatal(err)
		}
		if len(fleet.Nodes) != 3 {
			return false
		}
		long, daily := fleet.Nodes[1].Jobs["long"], fleet.Nodes[1].Jobs["daily job"]
		// A run is in the history before it has left those that run.
		if !long.Running || daily.Last == nil || daily.Running {
			return false
		}
		require.Nil(t, long.ScheduledIn, "next firing of the running job")
		require.True(t, long.Enabled, "the running job should be enabled")
		require.NotNil(t, daily.ScheduledIn, "next firing of the finished job")
		require.Equal(t, api.NullString(api.OutcomeSuccess), daily.Last.Outcome, "outcome of the finished job")
		require.Zero(t, *daily.Last.ExitCode, "exit code of the finished job")
		require.NotNil(t, daily.Last.Duration, "duration of the finished job")
		return true
	})
	fleet, err := a.client.Fleet(ctx)
	if err != nil {
		t.Fatal(err)
	}
	assert.True(t, fleet.Enabled, "the cluster should be enabled")
	assert.Equal(t, "gossip", fleet.Backend, "backend")
	assert.Equal(t, "node-a", fleet.NodeName, "responding node")
	assert.Equal(t, api.SingleLeader, fleet.Distribution, "distribution")
	assert.True(t, fleet.ElectLeader, "the cluster should elect a leader")
	assert.Equal(t, 1, fleet.Interval, "interval")

	self, other := fleet.Nodes[0], fleet.Nodes[1]
	assert.Equal(t, api.NullString("node-a"), self.NodeName, "name of the local node")
	assert.Empty(t, self.Host, "host of the local node")
	assert.True(t, self.Self, "the local node should be marked as self")
	assert.Equal(t, api.PeerSelf, self.Status, "status of the local node")
	assert.Len(t, self.Jobs, 6, "jobs of the local node")
	assert.False(t, self.Jobs["long"].Running, "the long job should not run on the local node")

	assert.Equal(t, api.NullString("node-b"), other.NodeName, "name of the peer")
	assert.NotEmpty(t, other.Host, "host of the peer")
	assert.False(t, other.Self, "the peer should not be marked as self")
	assert.Equal(t, api.PeerAgreed, other.Status, "status of the peer")
	assert.Len(t, other.Jobs, 6, "jobs of the peer")
	assert.False(t, other.Truncated, "the peer's list of jobs should be complete")

	now := time.Now()
	assert.WithinRange(t, other.AsOf.Time, now.Add(-time.Minute), now, "time of the peer's data")
	assert.GreaterOrEqual(t, self.AsOf.Time, other.AsOf.Time, "the local data should be at least as recent as the peer's")
	if err := b.client.Cancel(ctx, "long"); err != nil {
		t.Fatal(err)
	}
}
