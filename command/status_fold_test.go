package command

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
)

// largeCluster has three voters and the confined workers web01 to web40.
func largeCluster() api.Cluster {
	cluster := threeNodes()
	for n := 1; n <= 40; n++ {
		name := fmt.Sprintf("web%02d", n)
		cluster.Peers = append(cluster.Peers, api.Peer{
			Host: name, NodeName: api.NullString(name), Status: api.PeerAgreed, Worker: true, Confined: true, Tags: []string{"web"}, LastSeen: api.At(noon),
		})
	}
	return cluster
}

func failingOn(job, host, cause string) api.Job {
	failure := api.Condition{Kind: api.ConditionFailing, Node: host, Detail: host + ": " + cause, Advice: "Once the cause is fixed", Command: "yacron2 run " + job + " -node " + host}
	return api.Job{Name: job, Host: host, Health: &api.JobHealth{Conditions: []api.Condition{failure}}}
}

func TestStatusOfALargeCluster(t *testing.T) {
	a := agentAnswers{cluster: largeCluster(), node: api.Node{Name: "yacron-a"}}
	overview := api.Overview{Jobs: 80}
	for i := 2; i < len(a.cluster.Peers); i++ {
		peer := &a.cluster.Peers[i]
		switch host := peer.Host; {
		case i < 14:
			peer.Status = api.PeerUnreachable
			a.addProblem(api.CodeMemberMissing, host, "the node does not answer").Jobs = []string{"ship-logs", "backup-" + host}
		case i < 20:
			a.addProblem("disk", host, fmt.Sprint("the disk has only ", i, " MiB free")).SelfReported = true
		case i == 20:
			a.addProblem("disk", host, "the disk is read-only").SelfReported = true
			overview.Notable = append(overview.Notable, failingOn("ship-logs", host, "timed out"))
		default:
			overview.Notable = append(overview.Notable, failingOn("ship-logs", host, "exit code 1"))
		}
	}
	overview.Notable = append(overview.Notable, failingOn("zfs-backup", "web40", "exit code 2"))
	env := map[string]string{EnvAddress: serve(t, map[string]any{
		"/cluster": a.cluster, "/node": a.node, "/config/status": a.config, "/problems": a.problems, "/overview": overview, "/ready": api.Health{OK: true},
	})}

	got := run(t, env, "status")
	got.requireCode(t, ExitTrouble)
	golden(t, "status-large.txt", got.out)

	whole := runJSON[Overall](t, env, "status", ExitTrouble)
	assert.Len(t, whole.Failing, len(overview.Notable), "failing jobs in JSON")
	assert.Len(t, whole.Troubles, 2*12+7, "troubles in JSON")
}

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

func TestMissingVoterIsNotListedAmongTheWorkers(t *testing.T) {
	a := agentAnswers{cluster: largeCluster(), node: api.Node{Name: "yacron-a"}}
	for i := 1; i < 7; i++ {
		peer := &a.cluster.Peers[i]
		peer.Status = api.PeerUnreachable
		a.addProblem(api.CodeMemberMissing, string(peer.NodeName), "the node does not answer").Group = fmt.Sprint(peer.Worker)
	}
	env := map[string]string{EnvAddress: serve(t, map[string]any{
		"/cluster": a.cluster, "/node": a.node, "/config/status": a.config, "/problems": a.problems, "/overview": api.Overview{}, "/ready": api.Health{OK: true},
	})}

	got := run(t, env, "status")
	assert.Contains(t, got.out, "- 5 nodes (web01, web02, web03, web04, web05) are not responding.", "the workers")
	assert.Contains(t, got.out, "- yacron-c", "the voter")
}
