package command

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/yacron2/yacron2/api"
)

// adminHelp ends the help of the commands that change members.
const adminHelp = `

Needs a token of the scope admin, or root or the agent's account on the agent's
Unix socket.`

// changeError explains the error of a change of members. It may be nil.
func changeError(err error) error {
	response, ok := errors.AsType[*api.Error](err)
	switch {
	case !ok:
		return err
	case response.StatusCode == http.StatusForbidden:
		return failf("changing members needs the scope admin").
			withHint("use a token of that scope, or run this as root or as the agent's account, without a token, on a unix:// address of web.listen")
	case response.StatusCode == http.StatusConflict, response.StatusCode == http.StatusServiceUnavailable:
		return failf("%s", response.Message())
	}
	return ifNotFound(err, tooOld("to change members"))
}

// warnBehind names the members that still accept a key.
func warnBehind(e Env, behind []string, name string) {
	if len(behind) > 0 {
		e.warnf("not reached, and still accepting the old key of %s until they hear from another member: %s", name, strings.Join(behind, ", "))
	}
}

func clusterRemoveCommand(c *command) action {
	c.describe("Remove a node from the cluster", "[options] NAME", `
Removes a running or dead node, and revokes its key. If it still runs, it starts
no more Leader or PreferLeader jobs, and a worker only its own. Its running jobs
continue, but the cluster records them as lost, so use "yacron2 node drain" first.

The change is refused if no majority of the remaining nodes is reachable.

With a lease backend, it gives up the runs of a dead node, which frees their
slots and chains. A node that still runs takes part again.`+adminHelp)
	force := c.flags.Bool("force", false, "Remove one of three nodes. One of the other two then gives up its vote until a third joins.")
	return func(ctx context.Context) error {
		if len(c.args) == 0 {
			return usagef("the name of a node is required")
		}
		removal, err := c.client.Remove(ctx, api.RemoveRequest{Name: c.args[0], Force: *force})
		return c.show(removal, changeError(err), func() {
			c.printf("%s is removed.\n", plain(c.args[0]))
			warnBehind(c.Env, removal.Behind, c.args[0])
			for _, pattern := range removal.Invitations {
				c.warnf("it can join again with a reusable token; to prevent that: yacron2 cluster invite -revoke %s", shellJoin(pattern))
			}
		})
	}
}

func clusterLeaveCommand(c *command) action {
	c.describe("Take this worker out of its cluster", "[options]", `
The connected worker starts no more shared jobs. The command waits until their
runs have ended, and then has the voters remove it. Its own jobs continue.

If the command is interrupted, run it again, or restart the agent to stay.`+adminHelp)
	return func(ctx context.Context) error {
		for shown := ""; ; {
			departure, err := c.client.Leave(ctx) // The agent waits before it answers.
			if err != nil {
				return changeError(err)
			}
			if departure.Left {
				c.printf("This node has left its cluster, and runs only its own jobs.\n")
				return nil
			}
			if running := strings.Join(departure.Running, ", "); running != "" && running != shown {
				c.hintf("waiting for the runs of %s", plain(running))
				shown = running
			}
		}
	}
}

func clusterRecoverCommand(c *command) action {
	c.describe("Continue after a majority of the nodes is lost for good", "[options]", `
Removes all members that the connected agent cannot reach, although they are the
majority, and continues with the others. Start all surviving agents first, and
run this on one of them. It shows both lists and asks before it changes anything.
Confined workers stay members. All invitations are revoked.

The lost nodes must stay down. If they still run, both sides start Leader jobs.
Earlier firings without a record count as "may have run", and are not started.`+adminHelp)
	yes := c.flags.Bool("yes", false, "Do not ask.")
	return func(ctx context.Context) error {
		plan, err := c.client.Recover(ctx, api.RecoverRequest{})
		if err != nil {
			return changeError(err)
		}
		c.notef("Continuing with: %s", strings.Join(plan.Survivors, ", "))
		c.notef("Removing:        %s", strings.Join(plan.Lost, ", "))
		c.notef("If the removed nodes still run behind a network fault, Leader jobs will run twice.")
		c.notef("Earlier firings without a record will count as \"may have run\", and will not be started.")
		if !*yes {
			if answer, _ := c.ask("Are these nodes down for good? Type yes to continue:\n"); answer != "yes" {
				return failf("not confirmed: nothing was changed")
			}
		}
		done, err := c.client.Recover(ctx, api.RecoverRequest{Keep: plan.Survivors})
		return c.show(done, changeError(err), func() {
			c.printf("The cluster continues with %s. Add nodes with yacron2 cluster invite.\n", plain(strings.Join(done.Survivors, ", ")))
		})
	}
}
