package agent

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// members changes the members of a cluster of one, and of one whose two other voters are lost.
func (x *contractRun) members() {
	start := func(others ...string) *testAgent {
		dataDir, ports := x.t.TempDir(), testutil.FreePorts(x.t, 1+len(others))
		address := func(i int) string { return fmt.Sprintf("127.0.0.1:%d", ports[i]) }
		id, err := roster.Found("a", address(0))
		for i, name := range others {
			other, failed := roster.Found(name, address(1+i))
			other.Roster.Members[0].Vote, err = len(others) > 1, errors.Join(err, failed)
			id.Roster.Members = append(id.Roster.Members, other.Roster.Members...)
		}
		if err := errors.Join(err, id.Save(dataDir)); err != nil {
			x.t.Fatal(err)
		}
		return startNode(x.t, "a", fmt.Sprintf("dataDir: %q\ncluster: {advertise: %q, listen: %[2]q}\n", dataDir, address(0)), "", nil)
	}
	ask := func(a *testAgent, route, body string, status int, text string) {
		x.t.Helper()
		method, path, _ := strings.Cut(route, " ")
		if got := x.exchange(a.transport(), method, path, asJSON, body); got.status != status || !strings.Contains(got.body, text) {
			x.t.Errorf("%s %s: %d %s, want %d and %q", route, body, got.status, got.body, status, text)
		}
	}
	alone, a, survivor := startAgent(x.t, contractJobs, ""), start("b"), start("b", "c")
	for _, change := range []string{"invite", "revoke", "remove", "demote", "promote", "recover", "tag", "leave"} {
		ask(alone, "POST /cluster/"+change, "", 409, "cluster init")
		ask(a, "POST /cluster/"+change, `{"node": "b"}`, 400, "unknown field")
	}
	ask(alone, "GET /cluster/invitations", "", 409, "cluster init")
	ask(a, "GET /cluster", "", 200, `"vote":false`)
	ask(a, "POST /cluster/invite", `{"name": "c", "ttl": 1e300}`, 409, "30 days")
	ask(a, "POST /cluster/invite", `{"name": "c", "ttl": -1}`, 409, "30 days")
	ask(a, "POST /cluster/invite", `{"name": "c\n"}`, 409, "printable")
	ask(a, "POST /cluster/invite", `{"name": "c"}`, 200, `"token":"yacron2-join`)
	ask(a, "GET /cluster/invitations", "", 200, `[{"name":"c"`)
	ask(a, "POST /cluster/revoke", `{"name": "c"}`, 200, "{}")
	ask(a, "POST /cluster/revoke", `{"name": "c"}`, 409, "no invitation")
	ask(a, "POST /cluster/invite", `{"name": "c", "worker": true}`, 200, `"token"`)
	pair := startVoterAndWaiter(x.t, contractJobs)
	ask(pair[0], "POST /cluster/demote", `{"name": "a"}`, 409, "only node with a vote")
	ask(pair[0], "POST /cluster/demote", `{"name": "b"}`, 200, `"role":"worker"`)
	ask(pair[0], "GET /cluster", "", 200, `"worker":true`)
	ask(pair[1], "POST /cluster/promote", `{"name": "b"}`, 409, "no vote")
	ask(pair[0], "POST /cluster/promote", `{"name": "a"}`, 200, `"role":"voter"`)
	ask(pair[0], "POST /cluster/tag", `{"name": "b", "tags": ["db"]}`, 200, `"tags":["db"]`)
	ask(pair[0], "POST /cluster/invite", `{"name": "c", "worker": true, "remove_after": -1}`, 409, "365 days")
	ask(pair[0], "POST /cluster/invite", `{"name": "web*", "confined": true, "reusable": true, "tags": ["web"], "remove_after": 60}`, 200, `"max":50`)
	ask(pair[0], "POST /cluster/leave", "", 409, "only a worker")
	testutil.Await(x.t, "b knows that it is a worker", func() bool { return pair[1].membership.roster.IsWorker("b") })
	ask(pair[1], "POST /cluster/leave", "", 200, `"left":`)
	ask(a, "POST /cluster/remove", `{"name": "b"}`, 200, "{}")
	ask(a, "POST /cluster/remove", `{"name": "b"}`, 409, "no member")
	ask(survivor, "POST /cluster/recover", "", 200, `{"survivors":["a"],"lost":["b","c"]}`)
	ask(survivor, "POST /cluster/recover", `{"keep": ["a", "b"]}`, 409, "nothing was changed")
	ask(survivor, "POST /cluster/recover", `{"keep": ["a"]}`, 200, `"lost":["b","c"]`)
	ask(survivor, "POST /cluster/invite", `{"name": "b"}`, 200, `"token"`)
}

// Searches and pauses cover all nodes, also those without a vote.
func TestAllNodesIncludesThoseWithoutAVote(t *testing.T) {
	testutil.LongCluster(t)
	t.Parallel()
	const jobs = "jobs: [{name: greet, schedule: manual, clusterPolicy: EveryNode, captureStdout: true, command: 'echo hello from $YACRON2_NODE'}]\n"
	agents := startVoterAndWaiter(t, jobs)
	for _, a := range agents {
		a.finishedRun("greet")
	}
	for _, a := range agents {
		if _, body := a.request("GET", "/output?text=hello", nil); strings.Count(body, "hello from a") != 1 || strings.Count(body, "hello from b") != 1 {
			t.Errorf("search on %s: %s", a.node(), body)
		}
	}
	if _, body := agents[0].request("POST", "/jobs/greet/pause?scope=cluster", nil); !strings.Contains(body, `"unreached":[]`) {
		t.Errorf("pause while b runs: %s", body)
	}
	testutil.Must(t, agents[1].Stop(t.Context()))
	if _, body := agents[0].request("POST", "/jobs/greet/resume?scope=cluster", nil); !strings.Contains(body, `"unreached":["b"]`) {
		t.Errorf("resume while b is down: %s", body)
	}
}

// startVoterAndWaiter starts the members a, which has the only vote, and b.
func startVoterAndWaiter(t *testing.T, jobs string) []*testAgent {
	t.Helper()
	addresses := freeAddresses(t, 2)
	voter, err := roster.Found("a", addresses[0])
	testutil.Must(t, err)
	other, err := roster.Found("b", addresses[1])
	testutil.Must(t, err)
	other.Roster.Members[0].Vote = false
	voter.Roster.Members = append(voter.Roster.Members, other.Roster.Members...)
	other.Roster = voter.Roster
	var agents []*testAgent
	for i, id := range []*roster.Identity{voter, other} {
		dataDir := t.TempDir()
		testutil.Must(t, id.Save(dataDir))
		a := startNode(t, id.Name, fmt.Sprintf("dataDir: %q\ncluster: {advertise: %q, listen: %[2]q}\n%s", dataDir, addresses[i], jobs), "", nil)
		agents = append(agents, a)
	}
	testutil.Await(t, "the nodes have met", func() bool {
		view := agents[1].coordination.View()
		return view != nil && view.Quorate()
	})
	return agents
}

func TestMetricsCountVotersAndWorkersApart(t *testing.T) {
	t.Parallel()
	agents := startVoterAndWaiter(t, "")
	exports := func(a *testAgent, series string) bool {
		_, page := a.request("GET", "/metrics", nil)
		return strings.Contains(page, "\nyacron2_cluster_"+series)
	}
	testutil.Await(t, "the voter counts a worker", func() bool {
		return exports(agents[0], `workers{status="agreed"} 1`) && exports(agents[0], "is_worker 0")
	})
	testutil.Await(t, "the worker counts a voter", func() bool {
		return exports(agents[1], `peers{status="agreed"} 1`) && exports(agents[1], "is_worker 1")
	})
	if exports(agents[0], "voters") {
		t.Error("the only voter counts other voters")
	}
}
