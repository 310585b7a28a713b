package command

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
)

// jobRunCommand starts a job now, or runs past firings.
type jobRunCommand struct {
	Meta
	at       time.Time // zero: for none
	from, to time.Time // likewise
	again    bool
	wait     bool
	set      map[string]string // parameters
	node     string            // "": that of the agent asked
	output   sync.Mutex        // held while runs are followed and something is printed
}

func (c *jobRunCommand) flags(fs *flag.FlagSet) {
	fs.Func("at", "Run the firing at this `TIME` in the past, in RFC 3339 form or as the tables show it.", setInstant(&c.at))
	fs.Func("from", "With -to: run all firings from this `TIME` on, one after the other.", setInstant(&c.from))
	fs.Func("to", "The `TIME` of the last firing to run. Now by default.", setInstant(&c.to))
	fs.BoolVar(&c.again, "again", false, "Run past firings even if they have already run.")
	c.set = map[string]string{}
	fs.Func("set", "Set a parameter, as `NAME=VALUE`. Can be repeated.", func(text string) error {
		name, value, ok := strings.Cut(text, "=")
		if !ok || name == "" {
			return errors.New("expected NAME=VALUE")
		}
		c.set[name] = value
		return nil
	})
	fs.StringVar(&c.node, "node", "", "Start the job on this `NODE`: a name, owner (where it is scheduled to run) or all (every matching node).")
	fs.BoolVar(&c.wait, "wait", false, "Follow the captured output, and exit with the job's exit code.")
}

func (c *jobRunCommand) about() (synopsis, usage, text string) {
	return "Start a job now, or run what it missed", "[options] JOB", `
Starts a job on the connected node, regardless of its schedule and the leader,
and prints the run ID. With concurrencyPolicy: Forbid, nothing starts while the
job is running on any node.

-at and -from run past firings that have not run on any node. The job receives
the scheduled time in YACRON2_FIRING.

The command waits for the result only with -wait or -from. With -wait, Ctrl-C
asks whether to cancel the job.

Exit codes:
  0    started or queued; with -from, all firings succeeded or had already run
  1    not started, or a run did not succeed
  2    invalid usage
  130  interrupted; the job continues

With -wait, a failed job's own exit code is returned, or 1 if it is 0 or missing.`
}

func (c *jobRunCommand) run(ctx context.Context) error {
	switch {
	case !c.at.IsZero() && !(c.from.IsZero() && c.to.IsZero()):
		return usagef("-at cannot be combined with -from or -to")
	case c.from.IsZero() && !c.to.IsZero():
		return usagef("-to needs -from")
	case c.again && c.at.IsZero() && c.from.IsZero():
		return usagef("-again needs -at or -from")
	case (len(c.set) > 0 || c.node != "") && !(c.at.IsZero() && c.from.IsZero()):
		return usagef("-set and -node cannot be combined with -at or -from")
	case len(c.set) > 0 && c.lacksParameters(ctx):
		return failf("%s has no parameters", c.args[0])
	case c.node == allNodes:
		return c.runOnAll(ctx)
	case c.wait && !c.from.IsZero():
		return usagef("-from already waits for each run: omit -wait")
	case !c.from.IsZero():
		return c.backfill(ctx)
	}
	start, err := c.start(ctx, c.at)
	if err != nil {
		return err
	}
	if start.State == api.StartFailed {
		return failf("%s did not start: %s", c.args[0], start.Reason).
			withHint("yacron2 why %s lists the attempt", shellJoin([]string{c.args[0]}))
	}
	switch {
	case c.wait:
		if start.State == api.StartWaiting {
			c.hintf("%s", start.Reason)
		}
		return exitCode(c.await(ctx, start))
	case start.Node != "" && (c.node != "" || !c.at.IsZero()):
		c.printStart(start, "on "+plain(start.Node))
	default:
		c.printStart(start, "at "+c.client.Address())
	}
	return nil
}

// printStart says that the job has started, or is waiting to start.
func (c *jobRunCommand) printStart(start api.Start, where string) {
	done := "Started"
	if start.State == api.StartWaiting {
		done = "Accepted"
	}
	details := prefixed(", run ", start.RunID) + prefixed(": ", start.Reason)
	c.printf("%s %s %s%s.\n", done, plain(c.args[0]), where, plain(details))
}

// allNodes is the value of -node for every node.
const allNodes = "all"

// runOnAll starts the job at once on every node on which it may run.
func (c *jobRunCommand) runOnAll(ctx context.Context) error {
	job, err := c.client.Job(ctx, c.args[0])
	if err != nil {
		return err
	}
	cluster, err := c.client.Cluster(ctx)
	if err != nil {
		return err
	}
	nodes, err := matchingNodes(&cluster, job.Nodes)
	if err != nil {
		return err
	}
	if len(nodes) > 1 && job.ConcurrencyPolicy == "Forbid" && job.ClusterPolicy != "" && job.ClusterPolicy != string(election.EveryNode) {
		return failf("%s can't run on all nodes at once: its concurrencyPolicy is Forbid", job.Name).
			withHint("specify one node, or set the job's clusterPolicy to EveryNode")
	}
	starts, errs := make([]api.Start, len(nodes)), make([]error, len(nodes))
	var asked sync.WaitGroup
	for i, node := range nodes {
		asked.Go(func() { starts[i], errs[i] = c.client.StartWith(ctx, job.Name, node, c.set) })
	}
	asked.Wait()
	code := exitOK
	var running []api.Start
	for i, start := range starts {
		switch {
		case errs[i] != nil:
			code = c.report(errs[i])
		case start.State == api.StartFailed:
			c.errorf("%s: the job did not start: %s", start.Node, start.Reason)
			code = exitFailed
		case c.wait:
			running = append(running, start)
		default:
			c.printStart(start, "on "+plain(start.Node))
		}
	}
	if len(running) > 0 {
		code = max(code, c.await(ctx, running...))
	}
	return exitCode(code)
}

// matchingNodes returns the nodes that a job may run on. One that has never answered is named by its address.
func matchingNodes(cluster *api.Cluster, selector election.Selector) (nodes []string, err error) {
	switch {
	case !cluster.Enabled:
		return []string{""}, nil
	case cluster.Lease != nil:
		return nil, errors.New("the nodes of a lease backend have no connections to each other: ask each agent with -address")
	case selector.Matches(cluster.NodeName, cluster.Tags):
		nodes = append(nodes, cluster.NodeName)
	}
	for _, p := range cluster.Peers {
		if name := string(p.NodeName); p.Status != string(election.StatusSelf) && (name == "" || selector.Matches(name, p.Tags)) {
			nodes = append(nodes, cmp.Or(name, p.Host))
		}
	}
	if len(nodes) == 0 {
		return nil, errors.New("no node matches the job's nodes setting")
	}
	slices.Sort(nodes)
	return slices.Compact(nodes), nil
}

// lacksParameters reports whether the job is known to have no parameters. The agent would ignore them.
func (c *jobRunCommand) lacksParameters(ctx context.Context) bool {
	job, err := c.client.Job(ctx, c.args[0])
	return err == nil && len(job.Parameters) == 0
}

// start starts the job, for a firing unless at is zero.
func (c *jobRunCommand) start(ctx context.Context, at time.Time) (api.Start, error) {
	switch {
	case len(c.set) > 0 || c.node != "":
		return c.client.StartWith(ctx, c.args[0], c.node, c.set)
	case at.IsZero():
		return c.client.StartRun(ctx, c.args[0])
	}
	start, err := c.client.StartFiring(ctx, c.args[0], at, c.again)
	return start, c.orTooOld(ctx, err, "run past firings")
}

// maxBackfill is how many firings one call runs.
const maxBackfill = 1000

// backfill lists the firings of a span and runs them, one after the other.
func (c *jobRunCommand) backfill(ctx context.Context) error {
	if c.to.IsZero() || c.to.After(c.Now()) {
		c.to = c.Now()
	}
	next, err := c.client.Next(ctx, c.args[0], maxBackfill, c.from.Add(-time.Nanosecond))
	if err != nil {
		return err
	}
	firings := slices.DeleteFunc(next.Firings, func(f api.Firing) bool { return f.At.After(c.to) })
	switch {
	case len(firings) == 0:
		c.printf("%s was not due in that time.\n", plain(c.args[0]))
		return nil
	case len(firings) == maxBackfill:
		return usagef("there are %d firings or more: specify a shorter time range", maxBackfill)
	}
	c.printf("%s of %s, from %s to %s:\n", count(len(firings), "firing"), plain(c.args[0]), instantText(firings[0].At), instantText(firings[len(firings)-1].At))
	for _, f := range firings {
		c.printf("  %s\n", instantText(f.At))
	}
	code := exitOK
	for i, f := range firings {
		outcome, ok := c.runOne(ctx, f.At.Time)
		c.printf("[%d/%d] %s  %s\n", i+1, len(firings), instantText(f.At), plain(outcome))
		if !ok {
			code = exitFailed
		}
	}
	return exitCode(code)
}

// runOne runs one firing, waits for its end, and describes the result.
func (c *jobRunCommand) runOne(ctx context.Context, at time.Time) (outcome string, ok bool) {
	start, err := c.start(ctx, at)
	switch {
	case api.StatusOf(err) == http.StatusConflict && strings.Contains(err.Error(), "has run"):
		return "has run", true
	case err != nil:
		c.report(err)
		return "was not started", false
	case start.State == api.StartFailed:
		return "did not start: " + start.Reason, false
	}
	r, err := c.waitForRun(ctx, start, func(api.LogLine) error { return nil })
	if err != nil {
		return "started, result unknown: " + err.Error(), false
	}
	text := exitText(r.Outcome, r.ExitCode)
	text += prefixed(", took ", secondsText(r.Duration))
	return text, r.Outcome == api.OutcomeSuccess
}
