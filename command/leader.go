package command

import (
	"context"
	"flag"
	"strings"

	"github.com/yacron2/yacron2/api"
)

// leaderCommand shows the current leader.
type leaderCommand struct {
	Meta
	self bool
}

func (c *leaderCommand) flags(fs *flag.FlagSet) {
	fs.BoolVar(&c.self, "self", false, "Exit with 0 only if the connected agent is the leader, otherwise with 2. Prints nothing with -format=table.")
	c.formatFlag(fs)
}

func (c *leaderCommand) about() (synopsis, usage, text string) {
	return "Show the cluster's leader", "[options]", `
Shows the leader, the quorum, and any conflicts that block Leader jobs. If there
is no leader, it explains why and suggests a fix.

Exit codes: 0 there is a leader, 2 there is none, 1 the request failed. With
distribution: spread, the code is 0 with a quorum and 2 without. An agent
without a cluster or without electLeader has no leader.`
}

// leadership is the JSON form of the answer.
type leadership struct {
	Leader       api.NullString `json:"leader"`
	IsLeader     bool           `json:"is_leader"` // the agent asked leads
	Node         string         `json:"node"`      // the agent asked
	Enabled      bool           `json:"enabled"`
	ElectLeader  bool           `json:"elect_leader"`
	Distribution string         `json:"distribution"`
	Quorate      bool           `json:"quorate"`
	ClusterSize  int            `json:"cluster_size"`
	Quorum       int            `json:"quorum"`
	Conflicts    []string       `json:"conflicts"` // in words
	// Advice says what is wrong, and what to do, if there is no leader or Leader jobs do not
	// run.
	Advice []string `json:"advice,omitempty"`
}

func (c *leaderCommand) run(ctx context.Context) error {
	cluster, err := c.client.Cluster(ctx)
	if err != nil {
		return err
	}
	code := c.verdict(&cluster)
	found := conflicts(&cluster)
	var wrong []string
	if code != exitOK && cluster.ElectLeader && !c.self || len(found) > 0 || len(cluster.Troubles) > 0 {
		wrong = advice(&cluster)
	}
	switch {
	case c.format == formatJSON:
		answer := leadership{
			Node: cluster.NodeName, Enabled: cluster.Enabled, ElectLeader: cluster.ElectLeader, Distribution: cluster.Distribution,
			Quorate: cluster.Quorate, ClusterSize: cluster.ClusterSize, Quorum: cluster.Quorum, Conflicts: append([]string{}, found...), Advice: wrong,
		}
		if cluster.ElectLeader {
			answer.Leader, answer.IsLeader = cluster.Leader, cluster.IsLeader
		}
		if err := c.json(answer); err != nil {
			return err
		}
	case c.self || c.clusterOff(&cluster):
	default:
		conflict := "none"
		if len(found) > 0 {
			conflict = strings.Join(found, "; ") + ": Leader jobs do not run"
		}
		pairs(c.Stdout, [][2]string{
			{"Leader", leaderText(&cluster)},
			{"Quorum", quorumText(&cluster)},
			{"Conflicts", conflict},
		})
		c.advise(wrong)
	}
	return exitCode(code)
}

// verdict returns the exit code.
func (c *leaderCommand) verdict(cluster *api.Cluster) int {
	yes := cluster.Enabled && cluster.ElectLeader
	switch {
	case c.self:
		yes = yes && cluster.IsLeader
	case cluster.Distribution == api.Spread:
		yes = yes && cluster.Quorate
	default:
		yes = yes && cluster.Leader != ""
	}
	if yes {
		return exitOK
	}
	return exitNo
}
