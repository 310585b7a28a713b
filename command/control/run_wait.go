package control

import (
	"context"
	"io"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/shell"
)

// await prints the output of runs until they have ended, and returns the highest exit code. Ctrl-C asks
// whether to cancel them.
func (c *jobRun) await(ctx context.Context, runs ...api.Start) int {
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)
	view.NoteUncaptured(ctx, c.Command)
	var followers sync.WaitGroup
	defer followers.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	codes := make(chan int, len(runs))
	for _, run := range runs {
		followers.Go(func() { codes <- c.follow(ctx, run) })
	}
	worst := base.ExitOK
	for left := len(runs); left > 0; {
		select {
		case code := <-codes:
			worst, left = max(worst, code), left-1
		case <-interrupts:
			signal.Stop(interrupts) // another one ends this process
			if !c.offerCancel(ctx, runs) {
				return base.ExitInterrupted
			}
		}
	}
	return worst
}

// offerCancel asks whether to cancel the runs, and reports whether the answer was yes.
func (c *jobRun) offerCancel(ctx context.Context, runs []api.Start) bool {
	c.output.Lock()
	defer c.output.Unlock()
	name := render.Plain(c.Job)
	answer, _ := c.Ask("\nCancel %s? [y/N] ", name)
	yes := slices.Contains([]string{"y", "yes"}, strings.ToLower(answer))
	for _, run := range runs {
		if !yes {
			c.Hintf("the run continues: %s ends it", shell.Command("cancel", name, "-node", run.Node))
		} else if done, err := c.Client.CancelOn(ctx, c.Job, run.Node); err != nil {
			c.Report(err)
		} else if done.State == api.StartFailed {
			c.Warnf("%s: %s", run.Node, done.Reason)
		}
	}
	return yes
}

// follow prints the output of one run until it ends, and returns its exit code.
func (c *jobRun) follow(ctx context.Context, start api.Start) int {
	run, err := c.waitForRun(ctx, start)
	if err == nil {
		c.recordEnd(run)
	}
	c.output.Lock()
	defer c.output.Unlock()
	switch {
	case ctx.Err() != nil:
		return base.ExitFailed
	case err != nil:
		return c.Report(err)
	case run.CleanupFailure != "":
		c.Warnf("%s%s", c.prefixOf(start), render.Plain(run.CleanupFailure))
	}
	if run.Outcome == api.OutcomeSuccess {
		return base.ExitOK
	}
	if run.Outcome == api.OutcomeSkipped {
		c.Notef("%sskipped: %s", c.prefixOf(start), view.CauseText(run))
		return exitCodeOfSkip(run)
	}
	c.Errorf("%s%s: %s", c.prefixOf(start), run.Outcome, view.CauseText(run))
	if view.IsPoll(run) {
		c.Hintf("the round keeps polling until %s: %s shows it", render.Instant(run.PollUntil), inRound(run.Firing, "show", c.Job))
	}
	return base.CodeOfFailedRun(run.ExitCode)
}

// exitCodeOfSkip returns the exit code of a command whose run was skipped. A firing that a person has asked for stays undone.
func exitCodeOfSkip(run *api.Run) int {
	if run.Firing.IsZero() {
		return base.ExitOK
	}
	return base.ExitFailed
}

// prefixOf returns the text that precedes the lines about a run.
func (c *jobRun) prefixOf(start api.Start) string {
	return render.If(c.several, render.Plain(start.Node)+": ")
}

// runOutput prints the lines of one run.
type runOutput struct {
	*jobRun
	run, prefix string
	printed     int    // the number of the last line that was begun, from 1
	open        bool   // more pieces of that line follow
	stream      string // of that line
	warned      int    // the number of the last line that was incomplete
	writeErr    error
}

// number returns the number of the line that a piece belongs to.
func (o *runOutput) number(line api.LogLine) int {
	whole, _, within := strings.Cut(strings.TrimPrefix(line.ID, o.run+"-"), ".")
	n, _ := strconv.Atoi(whole)
	if within {
		n++
	}
	return n
}

// take prints a line of the live stream. Lines that the stream has skipped or shortened are fetched from the stored
// output.
func (o *runOutput) take(ctx context.Context, line api.LogLine) error {
	n := o.number(line)
	if n <= o.printed { // A new connection repeats the latest lines.
		return nil
	}
	lastStored := n - 1
	if line.Shortened {
		lastStored = n
	}
	if lastStored <= o.printed {
		return o.print(line)
	}
	takeStored := func(stored api.LogLine) error {
		if o.number(stored) > lastStored {
			return io.EOF
		}
		return o.print(stored)
	}
	_, err := untilSilent(ctx, takeStored, func(ctx context.Context, take lineTaker) (api.LogEnd, error) {
		return o.Client.WholeLogsAfter(ctx, o.Job, o.run, o.printed, take)
	})
	switch {
	case o.writeErr != nil:
		return o.writeErr
	case o.open && err != nil: // End the line, so that the next one does not continue it.
		o.printWarning("%sline %d is incomplete: %v", o.prefix, o.printed, err)
		_ = o.print(api.LogLine{ID: strconv.Itoa(o.printed), Stream: o.stream})
	}
	if o.printed < n {
		return o.print(line) // it warns of what is missing
	}
	return nil
}

func (o *runOutput) print(line api.LogLine) error {
	o.output.Lock()
	defer o.output.Unlock()
	n := o.number(line)
	// An ID with a dot points into the middle of a line. If no further piece follows, part of the line is missing.
	incomplete := line.Shortened || !line.Partial && strings.Contains(line.ID, ".")
	if incomplete && n > o.warned {
		o.warned = n
		defer o.Warnf("%sline %d is incomplete: it is very long, and its node has not stored all of it", o.prefix, n)
	}
	if line.Stream == api.StreamAgent {
		return nil
	}
	if n > o.printed+1 {
		o.Warnf("%s%s dropped: the job prints faster than this command can read, and its node has not stored the lines", o.prefix, render.Count(n-o.printed-1, "line"))
	}
	line.Line = render.If(!o.open, o.prefix) + line.Line
	o.printed, o.open, o.stream = n, line.Partial, line.Stream
	// A roll must keep track of its runs even if their output cannot be written.
	if err := view.PrintLine(o.Env, line, false); o.batch == 0 {
		o.writeErr = err
	}
	return o.writeErr
}
