package doctest

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/netcluster"
	"github.com/yacron2/yacron2/test/testcluster"
	"github.com/yacron2/yacron2/test/testutil"
)

func TestManyHosts(t *testing.T) {
	testutil.Long(t, "it starts six agents")
	t.Parallel()
	c := buildVoters(newMachines(t, testcluster.Binary(t), "web1", "web2", "db1"))
	c.follow(workstation, readGuide(t, "many-hosts.md")...)
	c.follow(workstation, readSection(t, "cluster.md", "Maintenance")...)
	c.follow(workstation, readSection(t, "many-hosts.md", "Change a role")...)
	c.awaitAgreement("gossip")
	c.awaitVotes()
	c.awaitFiring()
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

	setUp := readSection(t, "many-hosts.md", "1. Add the workers")
	invite, join, check := setUp[0], setUp[1], setUp[2]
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

	c.follow(workstation, readGuide(t, "many-hosts.md")[len(setUp):]...)

	// web2 has left by now. The same commands bring it back, and it takes over from web1.
	c.expectOutput(join, "Nothing was changed.*Joined the cluster")
	c.follow(workstation, check)
	c.stop("web1")
	c.awaitFiring()
	c.awaitAgreement("gossip")
}

// buildVoters follows cluster.md. The job that fires every second needs a host with the tag web.
func buildVoters(m *machines) cluster {
	const tick = `jobs: [{name: tick, schedule: "* * * * * * *", nodes: [web], command: %q}]`
	c := cluster{m, testcluster.Journal(m.path(workstation, "journal"))}
	c.follow(workstation, readGuide(m.t, "cluster.md")...)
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
