package httpapi

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
)

func TestGroupJobs(t *testing.T) {
	jobOn := func(name, host string) api.Job {
		return api.Job{Name: name, Host: host, Remote: true, Enabled: true, Health: &api.JobHealth{}}
	}
	all := []api.Job{jobOn("common", ""), jobOn("rare", "h1")}
	all[0].Remote = false
	for n := range 8 {
		all = append(all, jobOn("common", fmt.Sprint("h", n)))
	}
	common := all[2:]
	common[0].Remote = false
	common[1].Health.Conditions = []api.Condition{{Kind: api.ConditionFailing}}
	common[3].Running = true
	common[4].Enabled = false
	common[4].LastRun = &api.Run{}
	common[5].LastRun = &api.Run{}

	got := groupJobs(all, func(job api.Job) bool { return job.Host == "h2" })
	listed := lists.Map(got.Jobs, func(job api.Job) string { return job.Name + "@" + job.Host })
	assert.Equal(t, []string{"common@", "rare@h1", "common@h0", "common@h1", "common@h2"}, listed, "listed jobs")
	require.Len(t, got.Groups, 1, "groups")
	group := got.Groups[0]
	assert.Len(t, group.Hosts, 8, "hosts")
	assert.Equal(t, "h5", group.Sample.Host, "host of the sample")
	assert.Equal(t, 1, group.Running, "hosts on which the job is running")
}
