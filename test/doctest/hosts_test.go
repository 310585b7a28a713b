package doctest

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/netcluster"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// TestClusterPath follows the pages about a cluster in their order, and the sections of other pages that build on them.
func TestClusterPath(t *testing.T) {
	testutil.Long(t, "it starts seven agents")
	t.Parallel()
	m := newMachines(t, testcluster.Binary(t), "web1", "web2", "db1", "db2")
	c := buildVoters(m)
	c.follow(workstation, readSections(t, "fleets.md", "2. Add the web servers", "4. Choose hosts for the jobs")...)

	sharing := readSections(t, "placement.md", "1. Spread the jobs", "2. Retry on the other server")
	replaceText(sharing, `"* * * * *"`, `"*/5 * * * * * *"`)
	c.follow(workstation, sharing...)

	c.surviveDeadHost()
	c.runOnChosenHosts()

	c.follow(workstation, readSection(t, "members.md", "Reboot a server")...)
	c.unpackArchive(workstation)
	c.follow(workstation, readSection(t, "upgrade.md", "Upgrade one node at a time")...)
	c.follow(workstation, readSection(t, "members.md", "Retire a worker")...)
	c.follow(workstation, readSection(t, "fleets.md", "Configure a worker with a file")...)
	c.follow(workstation, readSection(t, "members.md", "Change a role")...)
	c.awaitAgreement("gossip")
	c.awaitVotes()
	c.follow(workstation, readSection(t, "members.md", "Retire a voter")...)
	c.awaitFiring()
}

// surviveDeadHost follows dead-host.md with the shortest waits, and with a first attempt that dies with its agent.
func (c cluster) surviveDeadHost() {
	const schedule = "15 3 * * *"
	job := readSection(c.t, "dead-host.md", "Finish a job whose host dies")
	replaceText(job, "sleep 120", "test $YACRON2_ATTEMPT = 2 || while kill -0 $PPID; do sleep 1; done")
	replaceText(job, "lostAfter: 2m", "lostAfter: 20s\n    killTimeout: 1s")
	c.follow(workstation, job...)

	c.await("the job is applied before its firing", func() error {
		firing := time.Now().UTC().Add(5 * time.Second).Truncate(time.Second)
		file := job[0]
		file.text = strings.Replace(file.text, schedule, firing.Format("5 4 15 * * * *"), 1)
		c.follow(workstation, file, block{text: "yacron2 apply -key deploy-key -auto-approve jobs"})
		return testcluster.Expect("in time", time.Now().Before(firing), true)
	})
	c.follow(workstation, readSection(c.t, "dead-host.md", "Test it with a power cut")...)
	c.follow(workstation, readSection(c.t, "dead-host.md", "Bring the host back")...)
}

// runOnChosenHosts starts a shared job on some workers, and gives one worker a job of its own.
func (c cluster) runOnChosenHosts() {
	c.follow(workstation, readSections(c.t, "run-by-hand.md", "Start a job on another node", "Roll a job over hosts")...)
	c.follow(workstation, readSection(c.t, "placement.md", "Give one host a job of its own")...)
}

func TestAccessForAColleague(t *testing.T) {
	t.Parallel()
	m := newMachines(t, testcluster.Binary(t))
	m.start(nodes[0])
	m.follow(nodes[0], readSections(t, "access.md", "Give people access", "See who did what")...)
}

func TestChecksInCI(t *testing.T) {
	t.Parallel()
	m := newMachines(t, testcluster.Binary(t))
	m.follow(workstation, readSection(t, "apply.md", "Complete keys in your editor")...)
	m.follow(workstation, readSection(t, "apply.md", "Check the files in CI")...)
}

// The set-up of confined workers can be repeated, and the whole guide works although nothing can connect to them.
func TestUnattendedWorkers(t *testing.T) {
	testutil.Long(t, "it starts six agents")
	netcluster.Require(t)
	t.Parallel()
	m := newMachines(t, testcluster.Binary(t), "web1", "web2", "db1")
	network := m.useNamespaces()
	network.BlockInbound("web1")
	network.BlockInbound("web2")
	c := buildVoters(m)

	setUp := readSection(t, "fleets.md", "2. Add the web servers")
	invite, join := setUp[0], setUp[1]
	check := block{text: "yacron2 members", prints: regexp.MustCompile(`(?s)web1 +agreed +confined.*web2 +agreed +confined`)}
	c.follow(workstation, invite, join, check)
	c.awaitFiring()

	before := c.processes()
	c.follow(workstation, invite)
	c.expectOutput(join, "Nothing was changed.*Nothing was changed")
	c.expectOutput(block{text: "ssh yacron-a yacron2 cluster init -if-needed"}, "Nothing was changed")
	c.follow(workstation, check)
	c.awaitFiring()
	if after := c.processes(); !slices.Equal(before, after) {
		t.Errorf("the second set-up has changed the members from %v to %v", before, after)
	}

	c.follow(workstation, readSections(t, "fleets.md", "3. Add the database server", "4. Choose hosts for the jobs")...)
	c.runOnChosenHosts()
	c.follow(workstation, readSection(t, "members.md", "Retire a worker")...)

	// web2 has left by now. The same commands bring it back, and it takes over from web1.
	c.expectOutput(join, "Nothing was changed.*Joined the cluster")
	c.follow(workstation, check)
	c.stop("web1")
	c.awaitFiring()
	c.awaitAgreement("gossip")
}

// readClusterWithJobs returns the steps that build a cluster and deploy its first jobs.
func readClusterWithJobs(t *testing.T) []block {
	t.Helper()
	return slices.Concat(
		readSections(t, "cluster.md", "1. Create the cluster", "3. Test a failover"),
		readSection(t, "apply.md", "1. Connect to the cluster"),
		readSection(t, "apply.md", "3. Define the jobs"),
	)
}

// buildVoters follows cluster.md and apply.md. The job that fires every second needs a host with the tag web.
func buildVoters(m *machines) cluster {
	const tick = `jobs: [{name: tick, schedule: "* * * * * * *", nodes: [web], command: %q}]`
	c := cluster{m, testcluster.Journal(m.path(workstation, "journal"))}
	c.follow(workstation, readSections(m.t, "cluster.md", "1. Create the cluster", "3. Test a failover")...)
	c.follow(workstation, readSections(m.t, "apply.md", "1. Connect to the cluster", "6. Undo a change")...)
	c.distribute("/etc/yacron2.d/tick.yaml", fmt.Sprintf(tick, c.journal.Write()))
	return c
}

// useNamespaces gives each node a network namespace, and replaces its binary with a script that enters it.
func (m *machines) useNamespaces() *netcluster.Net {
	network := netcluster.New(m.t, m.nodes...)
	for _, node := range m.nodes {
		m.addresses[node+".example.org:9443"] = network.Host(node).Addr.String() + ":9443"

		path := m.path(node, "/usr/bin/yacron2")
		binary, err := os.Readlink(path)
		testutil.Must(m.t, errors.Join(err, os.Remove(path)))
		words := append(network.Prefix(node), binary)
		script := fmt.Sprintf("#!/bin/sh\nexec '%s' \"$@\"\n", strings.Join(words, "' '"))
		testutil.Must(m.t, os.WriteFile(path, []byte(script), 0o700))
	}
	return network
}

// expectOutput runs a block on the workstation. Unlike a check of a page, it gets only one attempt.
func (m *machines) expectOutput(b block, pattern string) {
	m.t.Helper()
	b.prints = regexp.MustCompile("(?s)" + pattern)
	testutil.Must(m.t, m.runBlock(workstation, b))
}

// processes returns the name and the instance ID of each peer of the first voter.
func (c cluster) processes() (list []string) {
	view, err := c.client(nodes[0]).Cluster(c.t.Context())
	testutil.Must(c.t, err)
	for _, p := range view.Peers {
		list = append(list, fmt.Sprintf("%s %s", p.NodeName, p.InstanceID))
	}
	return list
}
