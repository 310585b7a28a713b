package cluster

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/shell"
)

// adminHelp ends the help of the commands that change members.
const adminHelp = `

Needs the scope admin, which root and the agent's account have on its Unix socket.`

// changeError explains why a membership change failed. It returns nil if err is nil.
func changeError(err error) error {
	response, ok := errors.AsType[*api.Error](err)
	switch {
	case !ok:
		return err
	case response.StatusCode == http.StatusForbidden:
		return base.Failf("changing members needs the scope admin").
			WithHint("use a token with the admin scope; or connect to a unix:// address in web.listen as root or as the agent's account, without a token")
	case response.StatusCode == http.StatusConflict, response.StatusCode == http.StatusServiceUnavailable:
		return base.Failf("%s", response.Message())
	}
	return err
}

// warnBehind warns about the members that were not reached, and so still accept the old key of the named node.
func warnBehind(e base.Env, behind []string, name string) {
	if len(behind) > 0 {
		e.Warnf("these nodes were not reached, and will accept the old key of %s until another member updates them: %s", name, strings.Join(behind, ", "))
	}
}

// RemoveCommand defines "yacron2 cluster remove".
func RemoveCommand(c *base.Command) base.Action {
	c.Describe("Remove a node from the cluster", "[options] NAME", `
Removes a running or dead node, and revokes its key. A removed node no longer
starts Leader or PreferLeader jobs, and a removed worker starts only its own
host's jobs. Running jobs continue, but the cluster records them as lost, so use
"yacron2 node drain" first.

The change is refused unless a majority of the remaining nodes is reachable.

With a lease backend, the command abandons the runs of a dead node, which frees
their slots and unblocks their chains. A node that is still running rejoins.`+adminHelp)
	force := c.Flags.Bool("force", false, "Allow the removal of one of three voters. The cluster then has a single voter until a third node joins.")
	return func(ctx context.Context) error {
		if len(c.Args) == 0 {
			return base.Usagef("the name of a node is required")
		}
		removal, err := c.Client.Remove(ctx, api.RemoveRequest{Name: c.Args[0], Force: *force})
		return c.Show(removal, changeError(err), func() {
			c.Printf("%s is removed.\n", render.Plain(c.Args[0]))
			warnBehind(c.Env, removal.Behind, c.Args[0])
			for _, pattern := range removal.Invitations {
				c.Warnf("the node can join again with a reusable token; to prevent that: yacron2 cluster invite -revoke %s", shell.Join(pattern))
			}
		})
	}
}

// LeaveCommand defines "yacron2 cluster leave".
func LeaveCommand(c *base.Command) base.Action {
	c.Describe("Take this worker out of its cluster", "[options]", `
The connected worker stops starting the cluster's jobs. The command waits for
the runs of those jobs to end, and then asks the voters to remove the worker.
The host's own jobs continue to run.

If the command is interrupted, run it again to finish leaving, or restart the
agent to remain a member.`+adminHelp)
	return func(ctx context.Context) error {
		for shown := ""; ; {
			departure, err := c.Client.Leave(ctx) // The agent waits before it answers.
			if err != nil {
				return changeError(err)
			}
			if departure.Left {
				c.Printf("This node has left its cluster, and runs only its own jobs.\n")
				return nil
			}
			if running := strings.Join(departure.Running, ", "); running != "" && running != shown {
				c.Hintf("waiting for the runs of %s", render.Plain(running))
				shown = running
			}
		}
	}
}

// RecoverCommand defines "yacron2 cluster recover".
func RecoverCommand(c *base.Command) base.Action {
	c.Describe("Continue after a majority of the nodes is lost for good", "[options]", `
Removes all members that the connected agent cannot reach, even if they are the
majority, and continues with the others. Start all surviving agents first, and
run this on one of them. It shows both lists and asks before it changes anything.
Confined workers stay members. All invitations are revoked.

The lost nodes must stay down. If they still run, both groups start Leader jobs.
Earlier firings without a record count as "may have run", and are not started.`+adminHelp)
	yes := c.Flags.Bool("yes", false, "Do not ask.")
	return func(ctx context.Context) error {
		plan, err := c.Client.Recover(ctx, api.RecoverRequest{})
		if err != nil {
			return changeError(err)
		}
		c.Notef("Continuing with: %s", strings.Join(plan.Survivors, ", "))
		c.Notef("Removing:        %s", strings.Join(plan.Lost, ", "))
		c.Notef("If the removed nodes are only cut off by a network fault and are still running, Leader jobs will run twice.")
		c.Notef("Earlier firings without a record will count as \"may have run\", and will not be started.")
		if !*yes {
			if answer, _ := c.Ask("Are these nodes down for good? Type yes to continue:\n"); answer != "yes" {
				return base.Failf("not confirmed: nothing was changed")
			}
		}
		done, err := c.Client.Recover(ctx, api.RecoverRequest{Keep: plan.Survivors})
		return c.Show(done, changeError(err), func() {
			c.Printf("The cluster continues with %s. Add nodes with %s.\n", render.Plain(strings.Join(done.Survivors, ", ")), c.Addressed("yacron2 cluster invite"))
		})
	}
}
