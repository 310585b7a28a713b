package command

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
)

const cancelHelp = `

The command waits for the runs to end. They get SIGTERM, then SIGKILL after
killTimeout. Pending retries are dropped too. After a minute, the command
returns and the cancellation continues in the background.

Exit codes: 0 cancelled, 1 nothing to cancel or the request failed, 2 invalid usage.`

func cancelCommand(c *command) action {
	c.describe("Cancel a job where it runs", "[options] JOB", `
Terminates the runs of a job on the node where it is running. If it is running
on several nodes, the command lists them, and you must choose with -node.`+cancelHelp)
	return cancelAction(c, c.cancelWhereRunning)
}

func jobCancelCommand(c *command) action {
	c.describe("Cancel a job on the connected node", "[options] JOB", `
Terminates all runs of a job on the connected node, or on -node. yacron2 cancel
finds the node for you.`+cancelHelp)
	return cancelAction(c, func(ctx context.Context) error { return c.cancelOnChosen(ctx, "") })
}

// cancelAction adds the options of a command that cancels a job. withoutNode is what the command does without them.
func cancelAction(c *command, withoutNode action) action {
	node := c.flags.String("node", "", "Cancel the runs on this `NODE`. Use -node=all for all nodes.")
	retries := c.flags.Bool("retries", false, "Only drop the retries and polls that are pending. The job need not be running.")
	return func(ctx context.Context) error {
		switch {
		case *retries && *node != "":
			return usagef("-retries cannot be combined with -node")
		case *retries:
			return c.confirm("Cancelled the pending retries of", c.orTooOld(ctx, c.client.CancelRetries(ctx, c.job), "cancel retries"))
		case *node == allNodes:
			return c.cancelOnAll(ctx)
		case *node != "":
			return c.cancelOnChosen(ctx, *node)
		}
		return withoutNode(ctx)
	}
}

// cancelWhereRunning cancels the job if it is running on exactly one node.
func (c *command) cancelWhereRunning(ctx context.Context) error {
	nodes, _ := c.runningAnywhere(ctx) // the next request reports an error
	if len(nodes) == 0 {
		nodes = c.nodesOfRemovedRuns(ctx)
	}
	switch {
	case len(nodes) > 1:
		return usagef("%s is running on several nodes: %s", c.job, namesText(nodes, listedHosts)).
			withHint("choose one with -node, or use -node=all")
	case len(nodes) == 1:
		return c.cancelOn(ctx, nodes[0])
	case len(hostsOf(c.namesakes(ctx, ""))) > 1:
		return failf("%s is not running on any node", c.job)
	}
	if c.cancelOnOwner(ctx) {
		return nil
	}
	return c.cancelOnChosen(ctx, "") // The run may have only just started.
}

// cancelOnOwner reports whether another node owns the job and had something to cancel. A start that waits there for a
// slot is not a run yet, so the connected node does not list it.
func (c *command) cancelOnOwner(ctx context.Context) bool {
	cluster, _ := c.client.Cluster(ctx) // the next request reports an error
	owner := c.ownerIn(ctx, &cluster)
	if owner == "" || owner == cluster.NodeName {
		return false
	}
	return c.cancelOn(ctx, owner) == nil
}

// cancelOnChosen cancels the job on the node that chooseNode selects.
func (c *command) cancelOnChosen(ctx context.Context, node string) error {
	node, err := c.chooseNode(ctx, node)
	switch {
	case err != nil:
		return err
	case node == "":
		return c.cancelHere(ctx)
	}
	return c.cancelOn(ctx, node)
}

// cancelHere cancels the job on the connected node. If it is not running there, the error says what else to try.
func (c *command) cancelHere(ctx context.Context) error {
	err := c.confirm("Cancelled", c.client.Cancel(ctx, c.job))
	if api.StatusOf(err) != http.StatusConflict {
		return err
	}
	if nodes, _ := c.runningNodes(ctx); len(nodes) > 0 {
		return c.explain(err).withHint("it runs on %s: use -node, or %s", namesText(nodes, listedHosts), c.shortForm("cancel"))
	}
	if job, _ := c.client.Job(ctx, c.job); job.Retry != nil {
		return c.explain(err).withHint("a retry or poll is pending: -retries drops it")
	}
	return err
}

func (c *command) cancelOnAll(ctx context.Context) error {
	cluster, _ := c.client.Cluster(ctx) // the next request reports an error
	if err := checkMember(&cluster); err != nil {
		return err
	}
	nodes, err := c.runningAnywhere(ctx)
	if len(nodes) == 0 {
		nodes = c.nodesOfRemovedRuns(ctx)
	}
	if len(nodes) == 0 {
		return cmp.Or[error](err, failf("%s is not running on any node", c.job))
	}
	code := exitOK
	for _, node := range nodes {
		code = max(code, c.report(c.cancelOn(ctx, node)))
	}
	return exitCode(code)
}

// nodesOfRemovedRuns returns the nodes on which the job in the arguments is still running after it was removed or renamed.
func (c *command) nodesOfRemovedRuns(ctx context.Context) []string {
	runs := slices.DeleteFunc(removedRuns(ctx, c.client, api.JobQuery{}), func(r api.RemovedRun) bool { return r.Job != c.job })
	return lists.Distinct(each(runs, func(r api.RemovedRun) string { return r.Node }))
}

// runningNodes returns the nodes on which the job in the arguments is running.
func (c *command) runningNodes(ctx context.Context) ([]string, error) {
	job, err := c.client.AllNodes().Job(ctx, c.job)
	nodes := each(job.RunningOn, func(r api.RunningRun) string { return r.Node })
	slices.Sort(nodes)
	return slices.Compact(nodes), err
}

// runningAnywhere is like runningNodes, but also checks all hosts that have their own job with the same name.
func (c *command) runningAnywhere(ctx context.Context) ([]string, error) {
	jobs := c.namesakes(ctx, "")
	if len(hostsOf(jobs)) == 0 {
		return c.runningNodes(ctx)
	}
	return hostsOf(slices.DeleteFunc(jobs, func(j api.Job) bool { return !j.Running })), nil
}

func (c *command) cancelOn(ctx context.Context, node string) error {
	done, err := c.client.CancelOn(ctx, c.job, node)
	switch {
	case err != nil:
		return err
	case done.State == api.StartFailed:
		return failf("%s: %s", node, done.Reason)
	case done.State == api.StartWaiting:
		c.warnf("it has not ended yet: %s", done.Reason)
	}
	c.printf("Cancelled %s on %s.\n", plain(c.job), plain(node))
	return nil
}
