package status

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
)

func TestJobsOfFewHostsShareARowOnlyToMakeRoom(t *testing.T) {
	var items []statusItem
	for _, job := range []string{"a", "b", "c"} {
		for _, host := range []string{"h1", "h2", "h3"} {
			items = append(items, statusItem{Job: job, Host: host})
		}
	}
	assert.Len(t, foldJobs(items[:6]), 6, "rows for six items")
	assert.Equal(t, []string{"a on 3 hosts", "b on 3 hosts", "c on 3 hosts"}, lists.Map(foldJobs(items), statusItem.jobOnHost), "rows for nine items")
}

// failingWith returns a failure as an agent sends it.
func failingWith(host, line string) api.Condition {
	return api.Condition{Kind: api.ConditionFailing, Node: host, Detail: "on " + host + ": exited with code 1", Group: line, ErrorLine: line}
}

func rowsOf(jobs ...api.Job) []string {
	var s Overall
	s.addJobs(api.Overview{Notable: jobs}, noon)
	return lists.Map(s.jobEntries(), func(e jobEntry) string { return e.jobs + " | " + strings.Join(e.causes, " | ") })
}

func hostJobsFailingWith(lines ...string) (jobs []api.Job) {
	for i, line := range lines {
		host := fmt.Sprint("h", i)
		jobs = append(jobs, api.Job{Name: "x", Host: host, Health: &api.JobHealth{Conditions: []api.Condition{failingWith(host, line)}}})
	}
	return jobs
}

func TestHostWithADifferentErrorHasItsOwnRow(t *testing.T) {
	assert.Equal(t, []string{
		"x on 3 hosts | on h1: exited with code 1; also on h2, h3 | harmless",
		"x on h0 | on h0: exited with code 1 | corrupt",
	}, rowsOf(hostJobsFailingWith("corrupt", "harmless", "harmless", "harmless")...), "jobs of hosts")

	conditions := []api.Condition{failingWith("h0", "harmless"), failingWith("h1", "corrupt")}
	assert.Equal(t, []string{
		"x | on h0: exited with code 1 | harmless",
		"x | on h1: exited with code 1 | corrupt",
	}, rowsOf(api.Job{Name: "x", Health: &api.JobHealth{Conditions: conditions}}), "a job that runs on every node")
}

func TestLastRowOfAJobCoversTheRemainingErrors(t *testing.T) {
	rows := rowsOf(hostJobsFailingWith("a", "b", "c", "d", "e", "f", "g")...)
	require.Len(t, rows, listedErrors, "rows")
	assert.Equal(t, "x on 3 hosts | 3 other errors, such as on h4: exited with code 1; also on h5, h6 | e", rows[4], "last row")
}
