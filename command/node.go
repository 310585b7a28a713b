package command

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/shell"
)

// drainPoll is how often node drain asks whether the node is done.
const drainPoll = 200 * time.Millisecond

func nodeDrainCommand(c *command) action {
	c.describe("Take a node out of service for maintenance", "[options] [NODE]", `
Drains a node, by default the connected one, and waits until its runs have
ended. The node keeps its vote, and hands over leadership and its jobs. It then
starts only EveryNode jobs, manual starts, and jobs that no other node can run.
It stays drained across restarts, until yacron2 node undrain. Alerts about the
node continue, unless you run yacron2 silence -node NODE.

Exit codes: 0 drained, 1 the request failed or the node was not done in time,
2 invalid usage.`)
	deadline := new(time.Hour)
	c.flags.duration(deadline, "deadline", "How long to wait, as a `DURATION`; an hour by default. After that the node stays drained, and its runs continue.")
	detach := c.flags.Bool("detach", false, "Do not wait for the node's runs.")
	force := c.flags.Bool("force", false, "Drain the node even if it is the last one that can run some job.")
	return func(ctx context.Context) error {
		if *deadline <= 0 {
			return usagef("-deadline=%s: must be positive; -detach does not wait", *deadline)
		}
		result, err := c.client.Drain(ctx, strings.Join(c.args, ""), *force)
		if err != nil {
			return drainError(ctx, c, "drain", err)
		}
		alerts := "Alerts about the node continue. To silence them: yacron2 silence -for 2h -node " + plain(shell.Join(result.Node))
		if *detach {
			c.printf("Draining %s. yacron2 members shows when it is done.\n%s\n", plain(result.Node), alerts)
			return nil
		}
		if err := awaitDrain(ctx, c.Env, c.client, result.Node, *deadline); err != nil {
			return err
		}
		c.printf("Drained %[1]s. After the maintenance, run: yacron2 node undrain %[1]s\n%[2]s\n", plain(result.Node), alerts)
		return nil
	}
}

// awaitDrain waits until a node has confirmed its drain.
func awaitDrain(ctx context.Context, e Env, client *api.Client, node string, limit time.Duration) error {
	const unconfirmed, takeoverWait = "it has not confirmed the handover", 10 * time.Second
	began, deadline, shown := time.Now(), time.After(limit), ""
	for {
		cluster, err := client.Cluster(ctx)
		drain, waits := drainOf(&cluster, node), unconfirmed
		switch {
		case err != nil:
			return err
		case !cluster.Enabled: // a reload restarts the cluster
		case drain == nil:
			return failf("%s was undrained meanwhile", plain(node))
		case drain.Done:
			warnOfManualRuns(ctx, e, client, node)
			return nil
		case slices.ContainsFunc(cluster.Peers, func(p api.Peer) bool { return string(p.NodeName) == node && p.Status == api.PeerUnreachable }):
			return failf("%s is unreachable, so it is not known whether its runs have ended", plain(node)).withHint("the node will be drained when it returns")
		case len(drain.Running) > 0:
			waits = "it still runs " + plain(strings.Join(drain.Running, ", "))
		case cluster.Lease != nil && string(cluster.Leader) == node && time.Since(began) > takeoverWait:
			waits = "no other node has taken the lease; check that one is running"
		}
		if waits != shown && waits != unconfirmed {
			e.hintf("waiting for %s: %s", plain(node), waits)
			shown = waits
		}
		select {
		case <-deadline:
			return failf("%s is not done after %s: %s", plain(node), limit, waits).withHint("the node stays drained; repeat the command to wait longer")
		case <-time.After(drainPoll):
		}
	}
}

// warnOfManualRuns names the jobs that were started on a node after it was drained.
func warnOfManualRuns(ctx context.Context, e Env, client *api.Client, node string) {
	jobs, _ := client.AllNodes().QueryJobs(ctx, api.JobQuery{Host: node}) // the node is drained in any case
	for _, j := range jobs {
		if slices.ContainsFunc(j.RunningOn, func(r api.RunningRun) bool { return r.Node == node && r.Trigger == "manual" }) {
			e.warnf("a manual run of %s is still recorded as running on %s", plain(j.Name), plain(node))
		}
	}
}

func nodeUndrainCommand(c *command) action {
	c.describe("Put a drained node back into service", "[options] [NODE]", `
Lets a node, by default the connected one, lead and run jobs again.

Exit codes: 0 the node is in service, 1 the request failed, 2 invalid usage.`)
	return func(ctx context.Context) error {
		result, err := c.client.Undrain(ctx, strings.Join(c.args, ""))
		if err == nil {
			c.printf("%s is in service.\n", plain(result.Node))
		}
		return drainError(ctx, c, "undrain", err)
	}
}

// drainError explains why the subcommand drain or undrain was refused.
func drainError(ctx context.Context, c *command, subcommand string, err error) error {
	if api.CodeOf(err) == api.CodeAskVoter {
		cluster, _ := c.client.Cluster(ctx) // only for the name in the hint
		node := cmp.Or(strings.Join(c.args, ""), cluster.NodeName, "NODE")
		return failf("a confined worker cannot %s any node, including itself", subcommand).
			withHint("on a voter, run: %s", plain(shell.Join("yacron2", "node", subcommand, node)))
	}
	return ifNotFound(err, failf("the agent does not know that node").withHint("yacron2 members lists the nodes"))
}
