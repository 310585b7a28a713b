package nodes

import (
	"cmp"
	"context"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
)

// LeaderCommand defines "yacron2 leader".
func LeaderCommand(c *base.Command) base.Action {
	c.Describe("Show the cluster's leader", "[options]", `
Shows the leader, the quorum, and any conflicts that block Leader jobs. If there
is no leader, it explains why and suggests a fix.

Exit codes: 0 there is a leader, 2 there is none or Leader jobs cannot run, as
in a conflict, 1 the request failed. With distribution: spread, a quorum takes
the place of the leader. An agent without a cluster or without electLeader has
no leader.`)
	self := c.Flags.Bool("self", false, "Exit with 0 only if the connected agent is the leader, otherwise with 2. Prints nothing with -format=table.")
	c.FormatFlag()
	return func(ctx context.Context) error {
		cluster, err := c.Client.Cluster(ctx)
		result := Leadership{
			Node: cluster.NodeName, Enabled: cluster.Enabled, ElectLeader: cluster.ElectLeader, Distribution: cluster.Distribution,
			Quorate: cluster.Quorate, ClusterSize: cluster.ClusterSize, Quorum: cluster.Quorum, Conflicts: view.Conflicts(&cluster),
		}
		if cluster.ElectLeader {
			result.Leader, result.IsLeader = cluster.Leader, cluster.IsLeader
		}
		yes := result.Leader != ""
		switch {
		case *self:
			yes = result.IsLeader
		case cluster.Distribution == api.Spread:
			yes = cluster.ElectLeader
		}
		yes = yes && cluster.Quorate && len(result.Conflicts) == 0
		if !yes && cluster.ElectLeader && !*self || len(result.Conflicts)+len(cluster.Troubles) > 0 {
			result.Advice = view.Advice(&cluster)
		}
		err = c.Show(result, err, func() {
			if !*self && !clusterOff(c.Env, &cluster) {
				conflict := render.If(len(result.Conflicts) > 0, strings.Join(result.Conflicts, "; ")+": Leader jobs do not run")
				render.Pairs(c.Stdout, [][2]string{{"Leader", view.LeaderText(&cluster)}, {"Quorum", view.QuorumText(&cluster)}, {"Conflicts", cmp.Or(conflict, "none")}})
				view.PrintAdvice(c.Env, result.Advice)
			}
		})
		if err == nil && !(yes && cluster.Enabled) {
			return base.ExitCode(base.ExitNo)
		}
		return err
	}
}

// Leadership is the JSON output of leader.
type Leadership struct {
	Leader       api.NullString `json:"leader"`
	IsLeader     bool           `json:"is_leader"` // the connected agent leads
	Node         string         `json:"node"`      // the connected agent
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
