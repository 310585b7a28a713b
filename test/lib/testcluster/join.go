package testcluster

import (
	"fmt"
	"slices"
	"strings"
)

// SetupArgs returns the arguments of "cluster init" or "cluster join" for the node, followed by more.
func (n *Node) SetupArgs(command string, more ...string) []string {
	args := []string{"cluster", command, "-config-dir", n.ConfigDir(), "-name", n.NodeName}
	if !n.Confined {
		args = append(args, "-advertise", n.PeerAddress(), "-listen", n.Listen)
	}
	return append(args, more...)
}

// MustCommand is Command, but any exit code other than 0 fails the test. It returns standard output.
func (n *Node) MustCommand(args ...string) string {
	n.tb.Helper()
	stdout, stderr, code := n.Command(args...)
	if code != 0 {
		n.tb.Fatalf("%s: yacron2 %s %s: exit code %d\n%s%s", n.NodeName, args[0], args[min(1, len(args)-1)], code, stdout, stderr)
	}
	return stdout
}

// Init makes the node the first of a new cluster, without the seconds in which the command looks for an existing cluster.
func (n *Node) Init(options ...string) {
	n.tb.Helper()
	n.MustCommand(append(n.SetupArgs("init", options...), "-force")...)
}

// Invite returns a token for another node.
func (n *Node) Invite(other *Node, options ...string) string {
	n.tb.Helper()
	Eventually(n.tb, n.NodeName+" is ready", func() error { // its API answers earlier
		_, err := n.Get("/ready")
		return err
	})
	return strings.TrimSuffix(n.MustCommand(append([]string{"cluster", "invite", other.NodeName}, options...)...), "\n")
}

// Join uses a token, and returns what the command has printed.
func (n *Node) Join(token string) string {
	n.tb.Helper()
	return n.MustCommand(n.SetupArgs("join", token)...)
}

// Form starts the nodes as one cluster, with the commands that an operator uses, and waits until all have a vote.
func Form(nodes ...*Node) {
	first := nodes[0]
	first.tb.Helper()
	first.Init()
	first.Start()
	first.AwaitAPI()
	for _, n := range nodes[1:] {
		n.Join(first.Invite(n))
		n.Start()
	}
	Eventually(first.tb, "all nodes have a vote", Vote(nodes...))
}

// Vote returns the condition that exactly these nodes have a vote, and that those which run agree on that.
func Vote(nodes ...*Node) func() error {
	var want []string
	var running []*Node
	for _, n := range nodes {
		if want = append(want, n.NodeName); n.Running() {
			running = append(running, n)
		}
	}
	slices.Sort(want)
	return func() error {
		for _, n := range running {
			c, err := n.Cluster()
			if err != nil {
				return err
			}
			var voters []string
			for _, m := range c.Roster {
				if m.Vote {
					voters = append(voters, m.Name+m.Note)
				}
			}
			if slices.Sort(voters); !slices.Equal(voters, want) || c.Agreeing != len(running) || c.Stopping || c.Conflict {
				return fmt.Errorf("%s: %d nodes agree, the roster is %+v (%s), want the voters %v", n.NodeName, c.Agreeing, c.Roster, c.NoVote+c.Error, want)
			}
		}
		return nil
	}
}
