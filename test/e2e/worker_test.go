package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func addWorker(voter, worker *testcluster.Node) {
	worker.Join(voter.Invite(worker, "-worker"))
	worker.Start()
}

// namedJob fires every second on one of some nodes.
func namedJob(j testcluster.Journal, nodes string) testcluster.Job {
	return testcluster.Job{Name: "named", Command: j.Write(), More: catchUp + "nodes: [" + nodes + "]"}
}

func awaitRunOn(t *testing.T, c *testcluster.Cluster, job string, n *testcluster.Node) {
	t.Helper()
	testcluster.Eventually(t, job+" runs on "+n.NodeName, c.Journal.RanOn(job, n.NodeName, testcluster.NextSecond()))
}

// A worker runs only what names it, also when it is alone, and each firing runs once while roles change.
func TestWorkerRoles(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Names: []string{"a", "x", "y", "z"}, Joined: true, Jobs: func(j testcluster.Journal) []testcluster.Job {
		return append(joinJobs(j), namedJob(j, "a"), testcluster.Job{Name: "near", Command: j.Write(), Policy: "PreferLeader", More: "nodes: [a]"})
	}})
	a, x, voters := c.Nodes[0], c.Nodes[1], c.Nodes[1:]
	testcluster.Form(voters...)
	addWorker(x, a)
	awaitRunOn(t, c, "named", a)
	from := firstFiring(t, c, x)
	isRefused(t, a, "has no vote", "cluster", "promote", "a")
	isRefused(t, x, "-force", "cluster", "demote", "y")

	x.MustCommand("cluster", "promote", "a")
	firstFiring(t, c, a)
	a.MustCommand("cluster", "demote", "a")
	testcluster.Eventually(t, "three nodes vote", testcluster.Vote(voters...))
	demoted := firstFiring(t, c, x)
	ranOnce(t, c, from)
	testcluster.Eventually(t, "each firing of the worker runs once", func() error { return c.Entries().Of("named").Each(from, demoted, 1, nil) })

	for _, n := range voters {
		n.Kill()
	}
	awaitRunOn(t, c, "near", a)
	for _, e := range c.Entries().On("a").Between(demoted, time.Now()) {
		if e.Job == "leader" || e.Job == "prefer" {
			t.Errorf("the worker has run %+v", e)
		}
	}
	a.MustCommand("cluster", "recover", "-yes")
	firstFiring(t, c, a)
	mustNotRunTwice(t, c, "leader")
}

// The second of two nodes runs the jobs that name it, and a worker without shared jobs is healthy.
func TestSecondNodeAndIdleWorker(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Names: []string{"a", "b", "c"}, Joined: true, Jobs: func(j testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{namedJob(j, "b, c")}
	}})
	a, idle, second := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	testcluster.Form(a)
	second.Join(a.Invite(second))
	second.Start()
	idle.WriteFile("jobs.yaml", "jobs: []")
	addWorker(a, idle)
	testcluster.Eventually(t, "the worker is connected", says(a, "members", "own jobs", "1 of 1 voter"))
	awaitRunOn(t, c, "named", second)
	a.MustCommand("cluster", "demote", "c")
	testcluster.Eventually(t, "the worker is healthy", says(idle, "status", "All is well"))
}

// Voters and workers read different env_files, and still agree. Only voters can apply.
func TestWorkerAgreesByAppliedVersion(t *testing.T) {
	t.Parallel()
	c := applyCluster{testcluster.New(t, testcluster.Options{Names: []string{"a", "w"}, Joined: true}), t, testutil.SSHKey(t, "ann")}
	a, w := c.Nodes[0], c.Nodes[1]
	a.Init("-signer", c.key+".pub")
	a.Start()
	addWorker(a, w)
	w.AwaitAPI()

	dir, variables, booted := t.TempDir(), filepath.Join(t.TempDir(), "env"), filepath.Join(t.TempDir(), "booted")
	jobs := testcluster.Jobs(namedJob(c.Journal, "w"),
		testcluster.Job{Name: "boot", Schedule: "@reboot", Command: "touch " + booted, More: "nodes: [w]"},
		testcluster.Job{Name: "of-voters", Schedule: manualOnly, Command: "true", More: fmt.Sprintf("env_file: %q", variables)})
	testutil.Must(t, os.WriteFile(variables, []byte("NAME=value\n"), 0o600))
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "jobs.yaml"), []byte(jobs), 0o600))
	isRefused(t, w, "a worker cannot", "apply", "-auto-approve", "-key", c.key, dir)
	c.mustApply(a, 1, dir)
	awaitRunOn(t, c.Cluster, "named", w)

	w.Stop()
	testutil.Must(t, os.Remove(variables))
	w.Start()
	awaitRunOn(t, c.Cluster, "named", w)
	w.MustCommand("reload")
	testcluster.Eventually(t, "the voter grants the @reboot job", func() error {
		_, err := os.Stat(booted)
		return err
	})
	a.MustCommand("cluster", "promote", "w")
	testcluster.Eventually(t, "a voter needs the file", says(a, "members", "until it can load all jobs that a voter needs"))
}
