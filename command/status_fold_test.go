package command

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/status"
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
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{
		"/cluster": a.cluster, "/node": a.node, "/config/status": a.config, "/problems": a.problems, "/overview": overview, "/ready": api.Health{OK: true},
	})}

	got := run(t, env, "status")
	got.requireCode(t, status.ExitTrouble)
	golden(t, "status-large.txt", got.out)

	whole := runJSON[status.Overall](t, env, "status", status.ExitTrouble)
	assert.Len(t, whole.Failing, len(overview.Notable), "failing jobs in JSON")
	assert.Len(t, whole.Troubles, 2*12+7, "troubles in JSON")
}

func TestMissingVoterIsNotListedAmongTheWorkers(t *testing.T) {
	a := agentAnswers{cluster: largeCluster(), node: api.Node{Name: "yacron-a"}}
	for i := 1; i < 7; i++ {
		peer := &a.cluster.Peers[i]
		peer.Status = api.PeerUnreachable
		a.addProblem(api.CodeMemberMissing, string(peer.NodeName), "the node does not answer").Group = fmt.Sprint(peer.Worker)
	}
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{
		"/cluster": a.cluster, "/node": a.node, "/config/status": a.config, "/problems": a.problems, "/overview": api.Overview{}, "/ready": api.Health{OK: true},
	})}

	got := run(t, env, "status")
	assert.Contains(t, got.out, "- 5 nodes (web01, web02, web03, web04, web05) are not responding.", "the workers")
	assert.Contains(t, got.out, "- yacron-c", "the voter")
}
