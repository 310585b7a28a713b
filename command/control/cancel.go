package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/shell"
)

// cancelWait is how long the command waits for the runs to end.
const cancelWait = time.Minute

// CancelCommand defines "yacron2 cancel".
func CancelCommand(c *base.Command) base.Action {
	c.Describe("Cancel a job where it runs", "[options] JOB", `
Terminates the runs of a job on the node where it is running. If it is running
on several nodes, the command lists them, and you must choose with -node.

The command waits for the runs to end. They get SIGTERM, then SIGKILL after
killTimeout. Pending retries are dropped too. If a run has not ended after a
minute, the command fails, and the cancellation continues in the background.

A run on a node that does not answer cannot be terminated. With -lost, the
cluster records it as lost, so that it no longer blocks its job, its chain and
its slots. If the run is still alive, it ends when its node answers again.

Exit codes: 0 the runs have ended, 1 nothing to cancel, a run has not ended or
the request failed, 2 invalid usage.`)
	node := c.Flags.String("node", "", "Cancel the runs on this `NODE`. Use -node=all for all nodes.")
	retries := c.Flags.Bool("retries", false, "Only drop the retries and polls that are pending. The job need not be running.")
	lost := c.Flags.Bool("lost", false, "Give up the runs whose node or container engine does not answer. A new run can then overlap them.")
	run := c.Flags.String("run", "", "Cancel only the run with this `ID`, or with these last eight digits.")
	return func(ctx context.Context) error {
		switch {
		case *run == "" && c.Flags.Given("run"):
			return base.Usagef("-run needs the ID of a run")
		case *run != "" && (*lost || *retries || *node != ""):
			return base.Usagef("-run cannot be combined with -lost, -retries or -node")
		case *run != "":
			return cancelRun(ctx, c, *run)
		case *lost && (*retries || *node != ""):
			return base.Usagef("-lost cannot be combined with -retries or -node")
		case *lost:
			return cancelLost(ctx, c)
		case *retries && *node != "":
			return base.Usagef("-retries cannot be combined with -node")
		case *retries:
			return confirm(c, "Cancelled the pending retries of", c.Client.CancelRetries(ctx, c.Job))
		case *node == lookup.AllNodes:
			return cancelOnAll(ctx, c)
		case *node != "":
			return suggestLost(ctx, c, *node, cancelOnChosen(ctx, c, *node))
		}
		return suggestLost(ctx, c, "", cancelWhereRunning(ctx, c))
	}
}

func cancelLost(ctx context.Context, c *base.Command) error {
	nodes, err := c.Client.CancelLost(ctx, c.Job)
	if err == nil && len(nodes) == 0 {
		return base.Failf("%s has no run on a node that does not answer", c.Job)
	}
	for _, node := range nodes {
		c.Printf("Gave up the run of %s on %s.\n", render.Plain(c.Job), render.Plain(node))
	}
	return err
}

// suggestLost adds a hint to the error of a cancellation if -lost can give up a run on the node. With "", any node counts.
func suggestLost(ctx context.Context, c *base.Command, node string, err error) error {
	if err == nil {
		return nil
	}
	job, _ := c.Client.AllNodes().Job(ctx, c.Job) // The first error is the one to report.
	isShared := job.ClusterPolicy == string(election.Leader) || job.ClusterPolicy == string(election.PreferLeader)
	if job.Health == nil || !isShared {
		return err
	}
	for _, found := range job.Health.Conditions {
		if found.Code == api.CodeInterrupted && (node == "" || node == found.Node) {
			return c.Explain(err).WithHint("if you are sure that the run on %s has ended, give it up: %s", found.Node, shell.Command("cancel", c.Job, "-lost"))
		}
	}
	return err
}

// cancelWhereRunning cancels the job if it is running on exactly one node.
func cancelWhereRunning(ctx context.Context, c *base.Command) error {
	nodes, _ := runningAnywhere(ctx, c) // the next request reports an error
	if len(nodes) == 0 {
		nodes = nodesOfRemovedRuns(ctx, c)
	}
	switch {
	case len(nodes) > 1:
		return base.Usagef("%s is running on several nodes: %s", c.Job, render.Names(nodes, render.ListedHosts)).
			WithHint("choose one with -node, or use -node=all")
	case len(nodes) == 1:
		return cancelOn(ctx, c, nodes[0])
	case len(base.HostsOf(lookup.Namesakes(ctx, c, ""))) > 1:
		return base.Failf("%s is not running on any node", c.Job)
	}
	// A start that waits on the owner for a slot is not a run yet, so the connected node does not list it.
	cluster, _ := c.Client.Cluster(ctx) // the next request reports an error
	if owner := ownerIn(ctx, c, &cluster); owner != "" && owner != cluster.NodeName {
		if err := cancelOn(ctx, c, owner); err == nil || errors.Is(err, base.ErrNotEnded) {
			return err
		}
	}
	return cancelOnChosen(ctx, c, "") // The run may have only just started.
}

// cancelOnChosen cancels the job on the node that ChooseNode selects.
func cancelOnChosen(ctx context.Context, c *base.Command, node string) error {
	node, err := lookup.ChooseNode(ctx, c, node)
	switch {
	case err != nil:
		return err
	case node == "":
		return cancelHere(ctx, c)
	}
	return cancelOn(ctx, c, node)
}

// cancelHere cancels the job on the connected node. If only a retry is pending, the error says how to drop it.
func cancelHere(ctx context.Context, c *base.Command) error {
	waiting, stop := context.WithTimeoutCause(ctx, cancelWait, base.ErrNotEnded)
	defer stop()
	err := confirm(c, "Cancelled", c.Client.Cancel(waiting, c.Job))
	if api.StatusOf(err) != http.StatusConflict {
		return err
	}
	if job, _ := c.Client.Job(ctx, c.Job); job.Retry != nil {
		return c.Explain(err).WithHint("a retry or poll is pending: -retries drops it")
	}
	return err
}

func cancelOnAll(ctx context.Context, c *base.Command) error {
	cluster, _ := c.Client.Cluster(ctx) // the next request reports an error
	if err := checkMember(&cluster); err != nil {
		return err
	}
	nodes, err := runningAnywhere(ctx, c)
	if len(nodes) == 0 {
		nodes = nodesOfRemovedRuns(ctx, c)
	}
	if len(nodes) == 0 {
		return cmp.Or[error](err, base.Failf("%s is not running on any node", c.Job))
	}
	errs := make([]error, len(nodes))
	lists.Parallel(nodes, func(i int, node string) { errs[i] = endRunsOn(ctx, c, node) })
	code := base.ExitOK
	for i, node := range nodes {
		code = max(code, c.Report(suggestLost(ctx, c, node, confirmCancelled(c, node, errs[i]))))
	}
	return base.ExitCode(code)
}

// nodesOfRemovedRuns returns the nodes on which the job in the arguments is still running after it was removed or renamed.
func nodesOfRemovedRuns(ctx context.Context, c *base.Command) []string {
	runs, _ := c.Client.RemovedRuns(ctx) // the next request reports an error
	runs = slices.DeleteFunc(runs, func(r api.RemovedRun) bool { return r.Job != c.Job })
	return lists.Distinct(lists.Map(runs, func(r api.RemovedRun) string { return r.Node }))
}

// runningNodes returns the nodes on which the job in the arguments is running.
func runningNodes(ctx context.Context, c *base.Command) ([]string, error) {
	job, err := c.Client.AllNodes().Job(ctx, c.Job)
	nodes := lists.Map(job.RunningOn, func(r api.RunningRun) string { return r.Node })
	slices.Sort(nodes)
	return slices.Compact(nodes), err
}

// runningAnywhere is like runningNodes, but also checks all hosts that have their own job with the same name.
func runningAnywhere(ctx context.Context, c *base.Command) ([]string, error) {
	jobs := lookup.Namesakes(ctx, c, "")
	if len(base.HostsOf(jobs)) == 0 {
		return runningNodes(ctx, c)
	}
	return base.HostsOf(slices.DeleteFunc(jobs, func(j api.Job) bool { return !j.Running })), nil
}

func cancelOn(ctx context.Context, c *base.Command, node string) error {
	return confirmCancelled(c, node, endRunsOn(ctx, c, node))
}

// confirmCancelled prints that the runs on a node have ended, unless there is an error.
func confirmCancelled(c *base.Command, node string, err error) error {
	if err == nil {
		c.Printf("Cancelled %s on %s.\n", render.Plain(c.Job), render.Plain(node))
	}
	return err
}

// endRunsOn cancels the job's runs on a node, and waits for their end. The agent itself waits only a few seconds.
func endRunsOn(ctx context.Context, c *base.Command, node string) error {
	deadline := c.Now().Add(cancelWait)
	cancelled, _ := runIDsOn(ctx, c, node) // the next request reports an error
	done, err := c.Client.CancelOn(ctx, c.Job, node)
	if err != nil {
		return err
	}
	return awaitCancelled(ctx, c, node, cancelled, done, deadline)
}

// awaitCancelled waits until some runs on a node have ended. done is the agent's response to their cancellation.
func awaitCancelled(ctx context.Context, c *base.Command, node string, cancelled []string, done api.Start, deadline time.Time) error {
	switch {
	case done.State == api.StartFailed:
		return base.Failf("%s: %s", node, done.Reason)
	case done.State != api.StartWaiting:
		return nil
	}
	node = cmp.Or(done.Node, node) // The request may have named the owner.
	ctx, stop := context.WithTimeout(ctx, deadline.Sub(c.Now()))
	defer stop()
	for pause := base.RetryPause(0); c.Now().Before(deadline) && pause.Sleep(ctx) == nil; {
		switch running, err := runIDsOn(ctx, c, node); {
		case err != nil: // The agent may be restarting.
		case len(cancelled) == 0: // The connected node had not heard of the run yet.
			cancelled = running
		case !slices.ContainsFunc(running, func(id string) bool { return slices.Contains(cancelled, id) }):
			return nil
		}
	}
	return fmt.Errorf("%s: %w", node, base.ErrNotEnded)
}

// runIDsOn returns the job's runs in progress on a node, even if the job has been removed or the node does not answer.
func runIDsOn(ctx context.Context, c *base.Command, node string) (ids []string, err error) {
	job, err := c.Client.AllNodes().OnNode(node).Job(ctx, c.Job)
	if err != nil && api.StatusOf(err) != http.StatusNotFound {
		return nil, err
	}
	removed, err := c.Client.RemovedRuns(ctx)
	for _, r := range removed {
		if r.Job == c.Job {
			job.RunningOn = append(job.RunningOn, r.RunningRun)
		}
	}
	for _, r := range job.RunningOn {
		if r.Node == node {
			ids = append(ids, r.ID)
		}
	}
	return ids, err
}

// confirm prints that an action on the job in the arguments is done, unless it returned an error.
func confirm(c *base.Command, done string, err error) error {
	if err == nil {
		c.Printf("%s %s at %s.\n", done, render.Plain(c.Job), c.Client.Address())
	}
	return err
}
