package backends

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// poolJobs returns jobs that the followers must run if yacron-a leads.
func poolJobs(j testcluster.Journal) []testcluster.Job {
	jobs := []testcluster.Job{
		{Name: "boot", Schedule: "@reboot", Command: j.Write(), More: "nodes: [yacron-c]"},
		{
			Name: "sick", Schedule: "*/10 * * * * * *", Command: j.Write() + `; [ "$YACRON2_NODE" != yacron-a ]`,
			More: "onFailure: {retry: {maximumRetries: 1, initialDelay: 1, elsewhere: true}}",
		},
	}
	for i := range 12 {
		jobs = append(jobs, testcluster.Job{Name: fmt.Sprint("spread-", i), Schedule: "*/3 * * * * * *", Command: j.Write(), More: "distribution: spread"})
	}
	return jobs
}

func TestFollowersShareTheWork(t *testing.T) {
	t.Parallel()
	onEach(t, false, func(t *testing.T, build builder) {
		f := build(t, steady, poolJobs)
		leader := f.Nodes[0]
		leader.Start()
		f.AwaitLeader(leader)
		for _, n := range f.Others(leader) {
			n.Start()
		}

		await := func(what string, matches func(testcluster.Entry) bool) {
			testcluster.Eventually(t, what, func() error {
				return testcluster.Expect("found", slices.ContainsFunc(f.Entries(), matches), true)
			})
		}
		await("the @reboot job on a follower", func(e testcluster.Entry) bool { return e.Job == "boot" && e.Node == "yacron-c" })
		await("a retry on a follower", func(e testcluster.Entry) bool { return e.Attempt == 2 && e.Node != leader.NodeName })
		for _, n := range f.Nodes {
			await("a spread job on "+n.NodeName, func(e testcluster.Entry) bool { return e.Node == n.NodeName && e.Job != "boot" && e.Job != "sick" })
		}

		cluster, err := leader.Cluster()
		require.NoError(t, err)
		assert.Len(t, cluster.OwnedJobs, 3, "nodes that own jobs")
		assert.Len(t, f.Entries().Of("boot"), 1, "runs of the @reboot job")
		assert.Empty(t, f.Entries().Duplicates(), "firings that ran twice")
	})
}
