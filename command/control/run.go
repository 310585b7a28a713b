package control

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/shell"
	"github.com/yacron2/yacron2/internal/timetext"
	"github.com/yacron2/yacron2/internal/timing"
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
	giveUp      time.Time         // when -from stops waiting for Forbid; zero: nothing was refused since the last start
	longest     time.Duration     // of the past firings that -from has run so far
	output      sync.Mutex        // held while runs are followed and something is printed
	results     []StartResult     // for -format=json
}

// RunCommand defines "yacron2 run".
func RunCommand(c *base.Command) base.Action {
	c.Describe("Start a job now, or run what it missed", "[options] JOB|PATTERN ...", `
Starts a job on its owner, which is the node that would run a firing now, and
prints the run ID. If the job has no single owner, or on a lease backend, it
starts on the connected node.

If a pattern or -label selects several jobs, the command lists them and asks first.

-at and -from run past firings that have not run on any node. Use repair for the
firings that have failed. With -node all or a tag, the job starts on all hosts at
once, or with -batch on a few at a time. The command waits for the result only
with -wait, -from or -batch.

The manual's page "Run a job by hand" has the rules.

Exit codes:
  0    started or queued; with -from, all firings have succeeded, now or before
  1    not started, or a run did not succeed
  2    invalid usage
  130  interrupted; the job continues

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
	}
	return nil
}

// execute starts c.Job.
func (c *jobRun) execute(ctx context.Context) error {
	at, from := !c.at.IsZero(), !c.from.IsZero()
	tagged, err := c.taggedNodes(ctx)
	if err != nil {
		return err
	}
	c.several = c.node == lookup.AllNodes || len(tagged) > 0 || c.batch > 0
	if c.several && (at || from) {
		return base.Usagef("-node all or a tag cannot be combined with -at or -from: name one node")
	}
	if c.batch > 0 {
		if err := c.checkRollTarget(ctx); err != nil {
			return err
		}
	}
	if !c.several {
		node, err := lookup.ChooseNode(ctx, c.Command, c.node)
		if err != nil {
			return err
		}
		c.node = node
	}
	if c.node == "" {
		c.node = c.owner(ctx)
	}
	defer c.noteLaterSteps(ctx)
	switch err := checkParameters(ctx, c.Command, c.set, at || from); {
	case err != nil:
		return err
	case c.several:
		return c.runOnAll(ctx, tagged)
	case from:
		return c.backfill(ctx)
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
		return c.Explain(err).WithHint("if it has failed, %s repeats it; -again repeats it in any case", c.repairLine(firing, firing))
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

// span returns the first and the last instant of -from and -to.
func (c *jobRun) span(ctx context.Context) (from, to time.Time, err error) {
	zone := time.UTC
	if c.from.IsDate || c.to.IsDate {
		job, err := c.Client.Job(ctx, c.Job)
		if err != nil {
			return from, to, err
		}
		if zone, err = view.ZoneOf(&job); err != nil {
			return from, to, err
		}
	}
	from, to = c.from.First(zone), c.to.Last(zone)
	if !to.IsZero() && to.Before(from) {
		return from, to, base.Usagef("-from is after -to: the range would run from %s back to %s", render.Instant(api.At(from)), render.Instant(api.At(to)))
	}
	if to.IsZero() || to.After(c.Now()) {
		to = c.Now()
	}
	return from, to, nil
}

// maxBackfill is how many firings one call runs.
const maxBackfill = 1000

// firingsOfSpan returns the firings of -from and -to. If there are none, it says so.
func (c *jobRun) firingsOfSpan(ctx context.Context) ([]time.Time, error) {
	from, to, err := c.span(ctx)
	if err != nil {
		return nil, err
	}
	next, err := c.Client.Next(ctx, c.Job, maxBackfill, from.Add(-time.Nanosecond))
	if err != nil {
		return nil, err
	}
	firings := slices.DeleteFunc(next.Firings, func(f api.Firing) bool { return f.At.After(to) })
	switch len(firings) {
	case 0:
		c.Printf("%s was not due in that time.\n", render.Plain(c.Job))
	case maxBackfill:
		return nil, base.Usagef("there are %d firings or more: specify a shorter time range", maxBackfill)
	}
	return lists.Map(firings, func(f api.Firing) time.Time { return f.At.Time }), nil
}

// backfill lists the firings of a span and runs them, one after the other.
func (c *jobRun) backfill(ctx context.Context) error {
	firings, err := c.firingsOfSpan(ctx)
	if err != nil || len(firings) == 0 {
		return err
	}
	if err := c.checkRepeat(ctx, firings...); err != nil {
		return err
	}
	texts := lists.Map(firings, func(at time.Time) string { return render.Instant(api.At(at)) })
	c.Printf("%s of %s, from %s to %s:\n", render.Count(len(firings), "firing"), render.Plain(c.Job), texts[0], texts[len(texts)-1])
	for _, text := range texts {
		c.Printf("  %s\n", text)
	}
	undone, err := c.undoneFirings(ctx, firings[0], firings[len(firings)-1])
	if err != nil {
		return err
	}
	failed := false
	var passedOver []time.Time
	for i, at := range firings {
		outcome, ok := c.runOne(ctx, at)
		if outcome == outcomeHasRun && undone[at.Unix()] {
			outcome, passedOver = "has run without success, and is not repeated", append(passedOver, at)
		}
		c.Printf("[%d/%d] %s  %s\n", i+1, len(firings), texts[i], render.Plain(outcome))
		failed = failed || !ok
	}
	if len(passedOver) > 0 {
		return c.adviseRepair(passedOver)
	}
	return base.FailedIf(failed)
}

// outcomeHasRun is the outcome of runOne for a firing that is passed over.
const outcomeHasRun = "has run"

// forbidWait lets a backfill outlast a scheduled run. It is limited, because scripts expect an end even if
// that run is stuck.
const forbidWait = 30 * time.Second

// startUnlessForbidden starts a firing. While the concurrency policy refuses the start, it waits for up to forbidWait,
// and longer if the job is known to be slow: a firing that has waited for the previous past firing goes first.
func (c *jobRun) startUnlessForbidden(ctx context.Context, at time.Time) (api.Start, error) {
	start, err := c.start(ctx, at)
	for err == nil && start.Code == api.StartForbidden {
		if c.giveUp = cmp.Or(c.giveUp, c.Now().Add(forbidWait+2*c.longest)); !c.Now().Before(c.giveUp) {
			break
		}
		c.Hintf("waiting: %s", render.Plain(start.Reason))
		if err = c.awaitRunning(ctx); err == nil {
			start, err = c.start(ctx, at)
		}
	}
	return start, err
}

// hasRun reports whether the start of a firing was refused because the firing has run. err may be nil.
func hasRun(err error) bool { return api.CodeOf(err) == api.CodeRan }

// runOne runs one firing, waits for its end, and describes the result.
func (c *jobRun) runOne(ctx context.Context, at time.Time) (outcome string, ok bool) {
	start, err := c.startUnlessForbidden(ctx, at)
	c.recordStart(c.node, at, start, err)
	switch {
	case hasRun(err):
		return outcomeHasRun, true
	case err != nil:
		c.Report(err)
		return "was not started", false
	case start.State == api.StartFailed:
		return "did not start: " + start.Reason, false
	}
	c.giveUp = time.Time{}
	began := c.Now()
	r, err := c.waitForRun(ctx, start)
	if err != nil {
		return "started, result unknown: " + err.Error(), false
	}
	c.recordEnd(r)
	c.longest = max(c.longest, c.Now().Sub(began))
	return view.ExitText(r.Outcome, r.ExitCode) + render.Prefixed(", took ", render.Seconds(r.Duration)), r.Outcome == api.OutcomeSuccess
}

// awaitRunning waits until the job runs on no node, or until giveUp. It does not just try again, because each
// refusal is recorded.
func (c *jobRun) awaitRunning(ctx context.Context) error {
	for c.Now().Before(c.giveUp) && timing.Sleep(ctx, 700*time.Millisecond) == nil { // not a whole second, which a schedule could keep pace with
		if job, err := c.Client.AllNodes().Job(ctx, c.Job); err != nil || !job.Running {
			return err
		}
	}
	return ctx.Err()
}
