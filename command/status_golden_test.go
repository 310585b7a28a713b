package command

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

// agentAnswers is what an agent tells status about its cluster and its nodes.
type agentAnswers struct {
	cluster  api.Cluster
	node     api.Node
	config   api.ConfigStatus
	problems []api.OpenProblem
	silences []api.Silence
}

func (a *agentAnswers) addProblem(code, node, cause string) *api.OpenProblem {
	a.problems = append(a.problems, health.Trouble(code, node, cause).OpenProblem)
	return &a.problems[len(a.problems)-1]
}

// silence silences a node, and marks its problems as the agent does.
func (a *agentAnswers) silence(node string) {
	a.silences = append(a.silences, api.Silence{Node: node, Until: api.At(noon.Add(time.Hour))})
	for i := range a.problems {
		a.problems[i].Silenced = a.problems[i].Silenced || a.problems[i].Node == node
	}
}

func (a *agentAnswers) losePeer(i int) {
	peer := &a.cluster.Peers[i]
	peer.Status, peer.LastError = api.PeerUnreachable, "connection refused"
	a.cluster.Agreeing--
	a.addProblem(api.CodeMemberMissing, string(peer.NodeName), "the node does not answer")
}

func (a *agentAnswers) loseQuorum() {
	a.losePeer(0)
	a.losePeer(1)
	a.cluster.Quorate, a.cluster.Leader, a.cluster.IsLeader = false, "", false
	p := a.addProblem(health.CodeNoQuorum, "", "there is no majority")
	p.Jobs, p.Repair = []string{"backup"}, "Start the missing agents."
}

// Monitoring scripts depend on the texts and the exit codes of status.
func TestStatusOfNodesAndClusters(t *testing.T) {
	const noDataDir = "2 of 3 nodes run in memory"
	var all strings.Builder
	for _, c := range []struct {
		name   string
		change func(*agentAnswers)
	}{
		{"healthy", func(*agentAnswers) {}},
		{"a missing voter", func(a *agentAnswers) { a.losePeer(1) }},
		{"a silenced missing voter", func(a *agentAnswers) {
			a.losePeer(1)
			a.silence("yacron-c")
		}},
		{"no quorum", (*agentAnswers).loseQuorum},
		{"no quorum, and all nodes are silenced", func(a *agentAnswers) {
			a.loseQuorum()
			a.silence("yacron-a")
			a.silence("yacron-b")
			a.silence("yacron-c")
		}},
		{"no leader", func(a *agentAnswers) { a.cluster.Leader, a.cluster.IsLeader = "", false }},
		{"conflicts", func(a *agentAnswers) { a.cluster = troubled() }},
		{"a worker without a quorum", func(a *agentAnswers) {
			a.loseQuorum()
			a.cluster.Worker = true
		}},
		{"no lease store", func(a *agentAnswers) {
			a.cluster = api.Cluster{Enabled: true, Backend: "etcd", NodeName: "yacron-a", ElectLeader: true, Lease: &api.Lease{}}
		}},
		{"a cluster that is not running", func(a *agentAnswers) { a.cluster = api.Cluster{Error: "the port is in use"} }},
		{"a node that cannot load its jobs", func(a *agentAnswers) {
			a.cluster.Peers[0].Status = api.PeerDrifted
			a.config.FailedOn = []string{"yacron-b"}
			a.addProblem(health.CodeReload, "yacron-b", "the last reload failed").SelfReported = true
		}},
		{"a silenced node lists a problem of the cluster", func(a *agentAnswers) {
			a.cluster.Troubles = []string{noDataDir}
			a.addProblem("no-data-dir", "", noDataDir)
			a.silence("yacron-a")
		}},
		{"a full disk and an expiring certificate", func(a *agentAnswers) {
			a.node.Disk = &api.Disk{Full: true}
			a.node.Certificates = []api.Certificate{{Use: "cluster_ca", Expires: api.At(noon.Add(72 * time.Hour)), RenewAt: api.At(noon.Add(-time.Hour))}}
		}},
		{"an unstable network", func(a *agentAnswers) { a.addProblem(api.CodeUnstableNetwork, "yacron-b", "yacron-b keeps timing out.") }},
		{"jobs that fail on one host", func(a *agentAnswers) {
			a.problems = append(a.problems, health.FailingHostTroubles(map[string][]string{"yacron-b": {"export", "backup"}})[0].OpenProblem)
		}},
	} {
		a := agentAnswers{cluster: threeNodes(), node: api.Node{Name: "yacron-a"}}
		c.change(&a)
		address := serve(t, map[string]any{
			"/cluster": a.cluster, "/node": a.node, "/config/status": a.config, "/problems": a.problems, "/silences": a.silences,
			"/overview": api.Overview{}, "/ready": api.Health{OK: true},
		})
		got := run(t, map[string]string{base.EnvAddress: address}, "status")
		fmt.Fprintf(&all, "=== %s: exit code %d\n%s%s\n", c.name, got.code, got.out, got.err)
	}
	golden(t, "status.txt", all.String())
}
