package testcluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Options describe a cluster.
type Options struct {
	// Names of the nodes, by default yacron-a, yacron-b and yacron-c. A single one has
	// no cluster section.
	Names []string
	// Jobs returns the jobs of all nodes; nil for a job that never fires.
	Jobs func(Journal) []Job

	NoElection   bool
	Distribution string
	Interval     int // seconds, 0 for the agent's default
	DriftAfter   int
	// Web and Token are copied to the Settings of all nodes.
	Web, Token string
	// Durable gives each node a data directory.
	Durable bool
	// Joined leaves the cluster sections to Node.Init and Node.Join. The nodes are durable, and their API is on a socket.
	Joined bool
	// Admin puts the API on a socket, where it allows the scope admin.
	Admin bool
	// Store returns a node's Settings.Store; nil selects gossip.
	Store func(name string) string
	// Places returns the location of each node; nil puts them on the loopback interface.
	Places func(name string) Place
	// Binary is the path of the agent; "" selects the function Binary.
	Binary string
	// OmitLogs is for tests that keep the agents' logs themselves: a failure does not print them.
	OmitLogs bool
	// Smoke runs a test with several nodes also with -short. It must pass however often they fail over.
	Smoke bool
}

// Place is the location of a node that is not on the loopback interface.
type Place struct {
	Listen  string // host:port of the cluster listener
	Address string // host:port in the peer lists of the other nodes
	// Prefix is prepended to the agent's command line, for example to enter a namespace.
	Prefix []string
}

// Cluster is a set of nodes that list each other as peers. New does not start them.
type Cluster struct {
	Nodes   []*Node // in the order of their names in Options
	CA      *pki.CA
	Journal Journal
	Dir     string // of the test's files

	tb       testing.TB
	omitLogs bool
}

// New writes the configuration of a cluster. When the test ends, running agents must stop cleanly. After a
// failure, the ends of their logs are printed.
func New(tb testing.TB, o Options) *Cluster {
	tb.Helper()
	if o.Names == nil {
		o.Names = []string{"yacron-a", "yacron-b", "yacron-c"}
	}
	if len(o.Names) > 1 && !o.Smoke {
		testutil.LongCluster(tb)
	}
	c := &Cluster{CA: NewCA(tb), Dir: tb.TempDir(), tb: tb, omitLogs: o.OmitLogs}
	c.Journal = Journal(filepath.Join(c.Dir, "journal"))
	jobs := []Job{{Name: "never", Schedule: "0 0 1 1 * 2099", Command: "true"}}
	if o.Jobs != nil {
		jobs = o.Jobs(c.Journal)
	}
	place := o.place(tb)
	for _, name := range o.Names {
		s, prefix := place(name)
		s.NodeName, s.ElectLeader, s.Distribution = name, !o.NoElection, o.Distribution
		s.Web, s.Token = o.Web, o.Token
		s.Interval, s.DriftAfter, s.Alone = o.Interval, o.DriftAfter, len(o.Names) == 1 || o.Joined
		if o.Store != nil {
			s.Store = o.Store(name)
		}
		if o.Durable || o.Joined {
			s.DataDir = filepath.Join(c.Dir, name, "data")
		}
		n := c.newNode(name, s)
		n.prefix, n.binary = prefix, o.Binary
		c.Nodes = append(c.Nodes, n)
	}
	for _, n := range c.Nodes {
		for _, other := range c.Others(n) {
			n.Peers = append(n.Peers, other.PeerAddress())
		}
		n.WriteConfig()
		n.WriteJobs(jobs...)
	}
	tb.Cleanup(c.close)
	return c
}

// place returns a function that gives each node its address and command prefix.
func (o *Options) place(tb testing.TB) func(name string) (Settings, []string) {
	tb.Helper()
	if o.Places == nil && !o.Joined && !o.Admin {
		return func(string) (Settings, []string) {
			ports := FreePorts(tb, 2)
			return Settings{Listen: loopback(ports[0]), APIPort: ports[1]}, nil
		}
	}
	// t.TempDir can be too long for a socket path.
	dir, err := os.MkdirTemp("", "y2-")
	testutil.Must(tb, err)
	tb.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			tb.Error(err)
		}
	})
	return func(name string) (Settings, []string) {
		if o.Places == nil {
			return Settings{Listen: loopback(FreePorts(tb, 1)[0]), Socket: filepath.Join(dir, name)}, nil
		}
		p := o.Places(name)
		return Settings{Listen: p.Listen, Address: p.Address, Socket: filepath.Join(dir, name)}, p.Prefix
	}
}

// newNode creates the directories of a node and a valid certificate.
func (c *Cluster) newNode(folder string, s Settings) *Node {
	c.tb.Helper()
	n := &Node{Settings: s, tb: c.tb, dir: filepath.Join(c.Dir, folder)}
	for _, dir := range []string{n.ConfigDir(), n.tlsDir()} {
		testutil.Must(c.tb, os.MkdirAll(dir, 0o700))
	}
	n.WriteCA(c.CA)
	n.WriteCertificate(c.CA, GoodCertificate(s.NodeName))
	client, err := api.NewClient(api.ClientConfig{Address: s.API(), Token: s.Token})
	testutil.Must(c.tb, err)
	n.Client = client
	return n
}

// Add creates a node that is in no peer list. The caller writes its configuration.
func (c *Cluster) Add(folder string, s Settings) *Node {
	c.tb.Helper()
	n := c.newNode(folder, s)
	c.Nodes = append(c.Nodes, n)
	return n
}

// Node returns the node of that name.
func (c *Cluster) Node(name string) *Node {
	c.tb.Helper()
	for _, n := range c.Nodes {
		if n.NodeName == name {
			return n
		}
	}
	c.tb.Fatalf("no node %s", name)
	return nil
}

// Start starts all agents without waiting for them.
func (c *Cluster) Start() {
	c.tb.Helper()
	for _, n := range c.Nodes {
		n.Start()
	}
}

// Running returns the nodes whose agents are running.
func (c *Cluster) Running() []*Node {
	return slices.DeleteFunc(slices.Clone(c.Nodes), func(n *Node) bool { return !n.Running() })
}

// Kill kills all agents with SIGKILL.
func (c *Cluster) Kill() {
	c.tb.Helper()
	for _, n := range c.Running() {
		n.Kill()
	}
}

// Entries reads the journal.
func (c *Cluster) Entries() Entries {
	c.tb.Helper()
	entries, err := c.Journal.Read()
	testutil.Must(c.tb, err)
	return entries
}

// AwaitAgreement waits until all running agents agree with each other and see the given leader.
func (c *Cluster) AwaitAgreement(leader string) {
	c.tb.Helper()
	Eventually(c.tb, "agreement with leader "+leader, c.Agrees(leader))
}

// Agrees returns the condition that AwaitAgreement waits for.
func (c *Cluster) Agrees(leader string) func() error {
	running := c.Running()
	var checks []func() error
	for _, n := range running {
		checks = append(checks, n.Sees(len(c.Nodes), len(running), leader))
	}
	return All(checks...)
}

// Sees returns a condition on the node's view: the cluster size, the number of agreeing nodes including
// itself, and the leader ("" for none).
func (n *Node) Sees(size, agreeing int, leader string) func() error {
	return func() error {
		v, err := n.Cluster()
		if err != nil {
			return err
		}
		agreed := 1
		if v.Worker {
			agreed = 0
		}
		for _, p := range v.Peers {
			if p.Status == api.PeerAgreed && !p.Worker {
				agreed++
			}
		}
		return errors.Join(
			Expect(n.NodeName+": cluster_size", v.ClusterSize, size),
			Expect(n.NodeName+": agreeing", v.Agreeing, agreeing),
			Expect(n.NodeName+": agreed rows and itself", agreed, agreeing),
			Expect(n.NodeName+": leader", string(v.Leader), leader),
			Expect(n.NodeName+": is_leader", v.IsLeader, leader == n.NodeName),
		)
	}
}

// SeesPeer returns the condition that the node reports one of these statuses for other.
func (n *Node) SeesPeer(other *Node, statuses ...string) func() error {
	return func() error {
		p, err := n.Peer(other)
		if err != nil {
			return err
		}
		if slices.Contains(statuses, p.Status) {
			return nil
		}
		return fmt.Errorf("%s sees %s as %s (%s), want %s", n.NodeName, other.NodeName, p.Status,
			p.LastError, strings.Join(statuses, " or "))
	}
}

// close stops the remaining agents and checks that they exit cleanly. It prints their logs if the test
// has failed.
func (c *Cluster) close() {
	if !c.tb.Failed() {
		c.stopGracefully()
	}
	c.Kill()
	for _, n := range c.Nodes {
		n.Client.Close()
		for _, bad := range []string{"WARNING: DATA RACE", "\npanic: ", "\nfatal error: "} {
			if strings.Contains(n.Log(), bad) {
				c.tb.Errorf("%s logged %q", n.NodeName, strings.TrimSpace(bad))
			}
		}
	}
	if c.tb.Failed() && !c.omitLogs {
		for _, n := range c.Nodes {
			c.tb.Logf("log of %s:\n%s", n.dir, tail(n.Log(), 1000))
		}
	}
}

func (c *Cluster) stopGracefully() {
	running := c.Running()
	for _, n := range running {
		n.Signal(thaw) // it may have been paused
		responds := func() error { _, err := n.Cluster(); return err }
		if err := testutil.Within(Patience, testutil.Every(pollEvery)).Poll(responds); err != nil {
			c.tb.Errorf("%s does not answer: %v", n.NodeName, err)
		}
		n.Signal(syscall.SIGTERM)
	}
	var wg sync.WaitGroup
	for _, n := range running {
		wg.Go(func() {
			if err := n.awaitExit(); err != nil {
				c.tb.Error(err)
			}
		})
	}
	wg.Wait()
}

// tail returns the last lines of text.
func tail(text string, lines int) string {
	all := slices.Collect(strings.Lines(text))
	if len(all) <= lines {
		return text
	}
	return fmt.Sprintf("(%d lines left out)\n%s", len(all)-lines, strings.Join(all[len(all)-lines:], ""))
}
