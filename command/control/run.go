package control

import (
	"context"
	"sync"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/shell"
	"github.com/yacron2/yacron2/internal/timetext"
)

// jobRun starts a job now, or runs past firings.
type jobRun struct {
	*base.Command
	at          *timetext.Bound
	from, to    *timetext.Bound
	again, wait bool
	autoApprove bool
	set         map[string]string // parameters
	node        string            // "": that of the connected agent
	roundNode   string            // set if "chain run" follows the round of an EveryNode chain on a different node
	several     bool              // node is "all" or a tag, or the command is a roll
	batch       int               // how many hosts run the job at a time; 0: all at once, without waiting
	maxFailures int               // how many hosts of a roll may fail before it stops
	detach      bool
	order       api.Order     // of -from
	output      sync.Mutex    // held while runs are followed and something is printed
	results     []StartResult // for -format=json
}

// RunCommand defines "yacron2 run".
func RunCommand(c *base.Command) base.Action {
	c.Describe("Start a job now, or run what it missed", "[options] JOB|PATTERN ...", `
Starts a job on its owner, which is the node that would run a firing now, and
prints the run ID. If the job has no single owner, or on a lease backend, it
starts on the connected node.

If a pattern or -label selects several jobs, the command lists them and asks first.

-at and -from run past firings that have not run on any node. Use repair for the
firings that have failed. The agent carries out -from, even if the terminal is
closed. With -node all or a tag, the job starts on all hosts at once, or with
-batch on a few at a time. The command waits for the result only with -wait,
-from or -batch.

The manual's page "Run a job by hand" has the rules.

Exit codes:
  0    started or queued; with -from, all firings have succeeded, now or before
  1    not started, or a run did not succeed
  2    invalid usage
  130  interrupted; the job continues, but -from starts no further firings

With -wait for a single job and without -batch, a failed job's own exit code is
returned, or 1 if it is 0 or missing.`)
	return (&jobRun{Command: c}).action()
}

// action adds the options, and returns the action of the command.
func (c *jobRun) action() base.Action {
	c.at = c.Flags.Bound("at", "Run the firing at this `TIME` in the past, in RFC 3339 format or as printed by other commands."+lookup.DateHelp)
	c.from = c.Flags.Bound("from", "Run all firings from this `TIME` or date on, one after the other.")
	c.to = c.Flags.Bound("to", "The `TIME` or date of the last firing to run. Now by default.")
	c.Flags.BoolVar(&c.again, "again", false, "Run past firings even if they have already run.")
	c.set = c.Flags.Parameters("Set a parameter, as `NAME=VALUE`. Can be repeated.")
	c.Flags.StringVar(&c.node, "node", "", "Start the job on this `NODE`. Give a node name, 'owner' for the node that is scheduled to run the job, 'all' for all eligible nodes, or a tag for the eligible nodes with that tag. With -batch, you can also list names, separated by commas.")
	c.Flags.IntVar(&c.batch, "batch", 0, "Run the job on at most `N` of the hosts of -node at a time, and wait for them.")
	c.Flags.IntVar(&c.maxFailures, "max-failures", 0, "With -batch, start no more hosts once more than `N` have failed. The default is 0.")
	c.Flags.BoolVar(&c.wait, "wait", false, "Follow the captured output, and exit with the job's exit code.")
	c.Flags.BoolVar(&c.detach, "detach", false, "With -from: "+detachHelp)
	c.Flags.AutoApprove(&c.autoApprove, "Do not ask before starting several jobs.")
	c.AddSelection()
	c.FormatFlag()
	return func(ctx context.Context) error {
		if c.Format == base.FormatJSON {
			return c.executeAsJSON(ctx)
		}
		return c.executeSelection(ctx)
	}
}

func (c *jobRun) checkFiringOptions() error {
	at, from, to := !c.at.IsZero(), !c.from.IsZero(), !c.to.IsZero()
	switch {
	case at && (from || to):
		return base.Usagef("-at cannot be combined with -from or -to")
	case to && !from:
		return base.Usagef("-to needs -from")
	case c.again && !at && !from:
		return base.Usagef("-again needs -at or -from")
	case c.detach && !from:
		return base.Usagef("-detach needs -from")
	}
	return nil
}

// prepare chooses the nodes of c.Job, and checks the parameters. If -node is a tag, it returns the nodes that have it.
func (c *jobRun) prepare(ctx context.Context) (tagged []string, err error) {
	isPast := !c.at.IsZero() || !c.from.IsZero()
	if tagged, err = c.taggedNodes(ctx); err != nil {
		return nil, err
	}
	c.several = c.node == lookup.AllNodes || len(tagged) > 0 || c.batch > 0
	switch {
	case c.several && isPast:
		err = base.Usagef("-node all or a tag cannot be combined with -at or -from: name one node")
	case c.batch > 0:
		err = c.checkRollTarget(ctx)
	case !c.several:
		c.node, err = lookup.ChooseNode(ctx, c.Command, c.node)
	}
	if err != nil {
		return nil, err
	}
	if c.node == "" {
		c.node = c.owner(ctx)
	}
	return tagged, checkParameters(ctx, c.Command, c.set, isPast)
}

// execute starts c.Job, now or for the firing of -at.
func (c *jobRun) execute(ctx context.Context) error {
	tagged, err := c.prepare(ctx)
	if err != nil {
		return err
	}
	defer c.noteLaterSteps(ctx)
	if c.several {
		return c.runOnAll(ctx, tagged)
	}
	firing, err := lookup.ResolveAt(ctx, c.Command, *c.at, lookup.AnyFiring)
	if err != nil {
		return err
	}
	if err := c.checkRepeat(ctx, firing); err != nil {
		return err
	}
	start, err := c.start(ctx, firing)
	if hasRun(err) {
		return c.Explain(err).WithHint("if it has failed, %s repeats it; -again repeats it in any case", repairLine(c.Job, firing, firing))
	} else if err != nil {
		return err
	}
	c.recordStart(c.node, firing, start, nil)
	switch {
	case start.Code == api.StartExcluded:
		refusal := base.Failf("%s did not start: %s", c.Job, start.Reason)
		return c.withOwnerHint(ctx, refusal)
	case start.State == api.StartFailed:
		return base.Failf("%s did not start: %s", c.Job, start.Reason).WithHint("%s lists the attempt", shell.Command("why", c.Job))
	case c.wait:
		if start.State == api.StartWaiting {
			c.Hintf("%s", start.Reason)
		}
		return base.ExitCode(c.await(ctx, start))
	default:
		printStart(c.Command, start, lookup.PlaceText(c.Command, start.Node))
	}
	return nil
}

// printStart says that the job has started, or is waiting to start.
func printStart(c *base.Command, start api.Start, where string) {
	done := "Started"
	if start.State == api.StartWaiting {
		done = "Accepted"
	}
	details := render.Prefixed(", run ", start.RunID) + render.Prefixed(": ", start.Reason)
	c.Printf("%s %s %s%s.\n", done, render.Plain(c.Job), where, render.Plain(details))
}

// start starts the job, for a firing unless at is zero.
func (c *jobRun) start(ctx context.Context, at time.Time) (api.Start, error) {
	if at.IsZero() {
		return c.startOn(ctx, c.node)
	}
	return c.Client.OnNode(c.node).StartFiringWith(ctx, c.Job, at, c.again, c.set)
}

// startOn starts the job now. With -wait, it looks for the run if the answer is lost.
func (c *jobRun) startOn(ctx context.Context, node string) (api.Start, error) {
	reachable := c.wait && c.ping(ctx, node) == nil
	return c.startNow(ctx, node, reachable)
}

// hasRun reports whether the start of a firing was refused because the firing has run. err may be nil.
func hasRun(err error) bool { return api.CodeOf(err) == api.CodeRan }
