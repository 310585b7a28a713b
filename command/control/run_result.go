package control

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/internal/timetext"
)

const (
	// hostPatience is how long a command waits for an answer about a run, for example during an upgrade or a reboot.
	hostPatience = 5 * time.Minute
	// recordTimeout is how long a record may take to get from a node that answers to the connected agent.
	recordTimeout = 10 * time.Second
)

// runWaiter waits for the result of one run, and reconnects when a connection breaks.
type runWaiter struct {
	*jobRun
	start api.Start
	out   runOutput

	lastAnswer  time.Time // from the run's node
	recordDue   time.Time // when a missing record becomes an error
	outputEnded bool      // the latest attempt to follow the output has reached an end
	broken      bool      // the latest attempt has failed
	wasBroken   bool      // any attempt has failed or was silent
	sawResult   bool      // the record had a result before the output was complete
}

// waitForRun returns the record of a run when it has ended. With -wait, it prints the output.
func (c *jobRun) waitForRun(ctx context.Context, start api.Start) (*api.Run, error) {
	w := runWaiter{jobRun: c, start: start, lastAnswer: c.Now()}
	w.out = runOutput{jobRun: c, run: start.RunID, prefix: c.prefixOf(start)}
	var pause base.RetryPause
	for {
		// Follow the output again even after its end, because an agent that is upgraded also ends the stream.
		if err := w.followOutput(ctx); err != nil {
			return nil, err
		}
		if run, err := w.result(ctx); run != nil || err != nil {
			return run, err
		}
		if err := pause.Sleep(ctx); err != nil {
			return nil, err
		}
	}
}

// followOutput reads the output until it ends, falls silent or breaks. It returns only errors that end the wait.
func (w *runWaiter) followOutput(ctx context.Context) error {
	take := func(line api.LogLine) error {
		if !w.wait {
			return nil
		}
		return w.out.take(ctx, line)
	}
	end, err := untilSilent(ctx, take, func(ctx context.Context, take lineTaker) (api.LogEnd, error) {
		return w.Client.RunLogs(ctx, w.Job, w.start.RunID, w.start.Node, take)
	})
	// An agent that has just restarted may not know the jobs of other hosts yet.
	jobIsMissing := w.wasBroken && api.StatusOf(err) == http.StatusNotFound
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case w.out.writeErr != nil:
		return w.out.writeErr
	case err != nil && !base.MayRecover(err) && !jobIsMissing:
		return err
	}

	// The agent begins a stream only after the run's node has answered.
	unreachable, _ := errors.AsType[*api.UnreachableError](err)
	isSilent := errors.Is(err, errSilent)
	if err == nil || isSilent || unreachable != nil && unreachable.Began {
		w.lastAnswer = w.Now()
	}
	if isSilent {
		w.Client.Close() // The idle connections may have stalled too.
	}
	if !w.outputEnded {
		w.recordDue = w.Now().Add(recordTimeout)
	}
	w.outputEnded = err == nil && end.Reason != api.LogEndRunning
	isBroken := !w.outputEnded && !isSilent
	if isBroken && !w.broken {
		w.printWarning("lost the connection to %s: reconnecting for up to %s", w.start.Node, timetext.FormatDuration(hostPatience))
	}
	w.broken = isBroken
	w.wasBroken = w.wasBroken || !w.outputEnded
	return nil
}

// result reads the record. It returns neither a run nor an error if the command should go on waiting.
func (w *runWaiter) result(ctx context.Context) (*api.Run, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute) // The client does not limit the wait for the body.
	defer cancel()
	record, err := w.Client.OnNode(w.start.Node).RunRecord(ctx, w.Job, w.start.RunID)
	now := w.Now()
	isMissing := api.StatusOf(err) == http.StatusNotFound
	switch {
	case record.Run != nil:
		if w.isFinal(record.Run) {
			return record.Run, nil
		}
	case isMissing:
		if w.outputEnded && now.After(w.recordDue) {
			return nil, fmt.Errorf("run %s has ended without a record: a newer start may have replaced it", w.start.RunID)
		}
	case err != nil && !base.MayRecover(err):
		return nil, err
	default:
		w.recordDue = now.Add(recordTimeout)
		if record.Running != nil && !record.Running.Unreachable {
			w.lastAnswer = now
		}
	}

	if now.Sub(w.lastAnswer) <= hostPatience {
		return nil, nil
	}
	if record.Run != nil {
		return record.Run, nil
	}
	return nil, fmt.Errorf("no answer from %s for %s: the result of run %s is unknown", w.start.Node, timetext.FormatDuration(hostPatience), w.start.RunID)
}

// isFinal reports whether the record of an ended run completes the wait.
func (w *runWaiter) isFinal(run *api.Run) bool {
	if run.Outcome == api.OutcomeLost {
		// Other nodes record a run as lost if its node is silent. The node's own record replaces that one.
		return w.outputEnded && (!w.wasBroken || w.Now().After(w.recordDue))
	}
	hasAllLines := w.outputEnded && run.OutputLines <= uint64(w.out.printed) //nolint:gosec // not negative
	switch {
	case !w.wait || hasAllLines:
	case !w.sawResult: // The node may have returned just now, so ask once more for the rest of the output.
		w.sawResult = true
		return false
	case !w.outputEnded:
		w.printWarning("%sthe end of the output may be missing", w.prefixOf(w.start))
	}
	return true
}

// printWarning prints a warning between the lines of the runs' output.
func (c *jobRun) printWarning(format string, args ...any) {
	c.output.Lock()
	defer c.output.Unlock()
	c.Warnf(format, args...)
}
