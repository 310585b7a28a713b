package monitoring

import (
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Prometheus evaluates all rules for three voters and a worker. In each state, exactly the listed alerts fire.
func TestPrometheusWithAWorker(t *testing.T) {
	testutil.Long(t, "it waits about two minutes for alerts")
	t.Parallel()
	program(t, "prometheus")
	shared := testcluster.Job{Name: "shared", Schedule: "manual", Command: "true"}
	own := testcluster.Job{Name: "own", Policy: "Local", Schedule: "manual", Command: "true"}
	cluster := testcluster.New(t, testcluster.Options{
		Names: []string{"a", "b", "c", "w"}, Joined: true,
		Jobs: func(testcluster.Journal) []testcluster.Job { return []testcluster.Job{shared} },
	})
	for _, n := range cluster.Nodes { // The commands need the socket, and Prometheus a port.
		n.APIPort = testcluster.FreePorts(t, 1)[0]
		n.Web = "  - http://" + target(n) // continues the list of web.listen
		n.WriteConfig()
	}
	a := cluster.Nodes[0]
	b := cluster.Nodes[1]
	c := cluster.Nodes[2]
	w := cluster.Nodes[3]
	testcluster.Form(a, b, c)
	w.WriteJobs(own)
	w.Join(a.Invite(w, "-worker"))
	w.Start()
	p := startPrometheus(t, cluster.Nodes)
	p.settle("a worker with only its own jobs", nil)
	page := a.MustGet("/metrics")
	for _, series := range []string{`peers{status="agreed"} 3`, `voters{status="agreed"} 2`, `workers{status="agreed"} 1`} {
		if !strings.Contains(page, "yacron2_cluster_"+series+"\n") {
			t.Errorf("the metrics of a voter lack yacron2_cluster_%s", series)
		}
	}

	w.WriteJobs(testcluster.Job{Name: "other", Schedule: "manual", Command: "true"})
	p.settle("a worker with other shared jobs", map[string][]string{"Yacron2WorkerDrifted": {""}, "Yacron2NoQuorum": instance(w)})

	w.Kill()
	p.settle("the worker is down", map[string][]string{
		"Yacron2WorkerAway": {""}, "Yacron2AgentDown": instance(w), "Yacron2Problem/trouble/member-missing": {"w"},
	})

	w.WriteJobs(shared)
	w.Start()
	c.Kill()
	p.settle("a voter is down", map[string][]string{
		"Yacron2NoSpareNode": instance(a, b), "Yacron2PeerAway": instance(a, b, w), "Yacron2AgentDown": instance(c),
		"Yacron2Problem/trouble/member-missing": {"c"},
	})

	b.Kill()
	p.settle("no majority", map[string][]string{
		"Yacron2NoQuorum": instance(a, w), "Yacron2NoLeader": {""}, "Yacron2PeerAway": instance(a, w), "Yacron2AgentDown": instance(b, c),
		"Yacron2Problem/trouble/member-missing": {"b", "c"}, "Yacron2Problem/trouble/no-quorum": {""},
	})

	a.MustCommand("cluster", "recover", "-yes")
	own.Schedule = "@reboot"
	own.Command = "false"
	w.Stop()
	w.WriteJobs(own)
	w.Start()
	p.settle("one voter, and the worker's own job has failed", map[string][]string{
		"Yacron2AgentDown": instance(b, c), "Yacron2JobFailing": {"own"}, "Yacron2LocalJobFailing": {instance(w)[0] + "/own"},
		"Yacron2Problem/failing": {"w/own"},
	}, "Yacron2JobFailed") // That one needs a scrape before the failure.
}
