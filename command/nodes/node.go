package nodes

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/shell"
)

// drainPoll is how often node drain asks whether the node is done.
const drainPoll = 200 * time.Millisecond

// DrainCommand defines "yacron2 node drain".
func DrainCommand(c *base.Command) base.Action {
	c.Describe("Take a node out of service for maintenance", "[options] [NODE]", `
Drains a node, by default the connected one, and waits until its runs have
ended. The node keeps its vote, and hands over leadership and its jobs. It then
starts only EveryNode jobs, manual starts, and jobs that no other node can run.
It stays drained across restarts, until yacron2 node undrain. Alerts about the
node continue, unless you run yacron2 silence -node NODE.

Exit codes: 0 drained, 1 the request failed or the node was not done in time,
2 invalid usage.`)
	deadline := new(time.Hour)
	c.Flags.ConfigDuration(deadline, "deadline", "How long to wait, as a `DURATION`; an hour by default. After that the node stays drained, and its runs continue.")
	detach := c.Flags.Bool("detach", false, "Do not wait for the node's runs.")
	force := c.Flags.Bool("force", false, "Drain the node even if it is the last one that can run some job.")
	return func(ctx context.Context) error {
		if *deadline <= 0 {
			return base.Usagef("-deadline=%s: must be positive; -detach does not wait", *deadline)
		}
		result, err := c.Client.Drain(ctx, strings.Join(c.Args, ""), *force)
		if err != nil {
			return drainError(ctx, c, "drain", err)
		}
		alerts := c.Addressed("Alerts about the node continue. To silence them: yacron2 silence -for 2h -node ") + render.Plain(shell.Join(result.Node))
		if *detach {
			c.Printf("Draining %s. %s shows when it is done.\n%s\n", render.Plain(result.Node), c.Addressed("yacron2 members"), alerts)
			return nil
		}
		if err := awaitDrain(ctx, c.Env, c.Client, result.Node, *deadline); err != nil {
			return err
		}
		c.Printf("Drained %[1]s. After the maintenance, run: %[2]s %[1]s\n%[3]s\n", render.Plain(result.Node), c.Addressed("yacron2 node undrain"), alerts)
		return nil
	}
}

// awaitDrain waits until a node has confirmed its drain.
func awaitDrain(ctx context.Context, e base.Env, client *api.Client, node string, limit time.Duration) error {
	const unconfirmed, takeoverWait = "it has not confirmed the handover", 10 * time.Second
	began, deadline, shown := time.Now(), time.After(limit), ""
	for {
		cluster, err := client.Cluster(ctx)
		drain, waits := view.DrainOf(&cluster, node), unconfirmed
		switch {
		case err != nil:
			return err
		case !cluster.Enabled: // a reload restarts the cluster
		case drain == nil:
			return base.Failf("%s was undrained meanwhile", render.Plain(node))
		case drain.Done:
			warnOfManualRuns(ctx, e, client, node)
			return nil
		case slices.ContainsFunc(cluster.Peers, func(p api.Peer) bool { return string(p.NodeName) == node && p.Status == api.PeerUnreachable }):
			return base.Failf("%s is unreachable, so it is not known whether its runs have ended", render.Plain(node)).WithHint("the node will be drained when it returns")
		case len(drain.Running) > 0:
			waits = "it still runs " + render.Plain(strings.Join(drain.Running, ", "))
		case cluster.Lease != nil && string(cluster.Leader) == node && time.Since(began) > takeoverWait:
			waits = "no other node has taken the lease; check that one is running"
		}
		if waits != shown && waits != unconfirmed {
			e.Hintf("waiting for %s: %s", render.Plain(node), waits)
			shown = waits
		}
		select {
		case <-deadline:
			return base.Failf("%s is not done after %s: %s", render.Plain(node), limit, waits).WithHint("the node stays drained; repeat the command to wait longer")
		case <-time.After(drainPoll):
		}
	}
}

// warnOfManualRuns names the jobs that were started on a node after it was drained.
func warnOfManualRuns(ctx context.Context, e base.Env, client *api.Client, node string) {
	jobs, _ := client.AllNodes().QueryJobs(ctx, api.JobQuery{Host: node}) // the node is drained in any case
	for _, j := range jobs {
		if slices.ContainsFunc(j.RunningOn, func(r api.RunningRun) bool { return r.Node == node && r.Trigger == "manual" }) {
			e.Warnf("a manual run of %s is still recorded as running on %s", render.Plain(j.Name), render.Plain(node))
		}
	}
}

// UndrainCommand defines "yacron2 node undrain".
func UndrainCommand(c *base.Command) base.Action {
	c.Describe("Put a drained node back into service", "[options] [NODE]", `
Lets a node, by default the connected one, lead and run jobs again.

Exit codes: 0 the node is in service, 1 the request failed, 2 invalid usage.`)
	return func(ctx context.Context) error {
		result, err := c.Client.Undrain(ctx, strings.Join(c.Args, ""))
		if err == nil {
			c.Printf("%s is in service.\n", render.Plain(result.Node))
		}
		return drainError(ctx, c, "undrain", err)
	}
}

// drainError explains why the subcommand drain or undrain was refused.
func drainError(ctx context.Context, c *base.Command, subcommand string, err error) error {
	if api.CodeOf(err) == api.CodeAskVoter {
		cluster, _ := c.Client.Cluster(ctx) // only for the name in the hint
		node := cmp.Or(strings.Join(c.Args, ""), cluster.NodeName, "NODE")
		return base.Failf("a confined worker cannot %s any node, including itself", subcommand).
			WithHint("on a voter, run: %s", render.Plain(shell.Join("yacron2", "node", subcommand, node)))
	}
	return base.IfNotFound(err, base.Failf("the agent does not know that node").WithHint("yacron2 members lists the nodes"))
}
