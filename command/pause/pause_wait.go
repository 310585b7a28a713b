package pause

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
)

// confirmPatience is how long a node may fail to confirm a pause, for example during a restart.
const confirmPatience = 30 * time.Second

// pauseWait implements "pause -wait".
type pauseWait struct {
	*base.Command
	pauses []awaitedPause
}

// awaitedPause is a pause on all nodes that the command has begun.
type awaitedPause struct {
	name, pattern string // Only one of name and pattern is set.
	subject       string // subject describes the jobs.
	until         api.Instant
}

// after returns an action that runs pause, and then waits for the pauses in w.pauses if -wait is set.
func (w *pauseWait) after(pause base.Action, target *pauseTarget, period *periodOptions) base.Action {
	wait := w.Flags.Bool("wait", false, "Wait until all nodes that may run the jobs have the pause, and no run is in progress.")
	return func(ctx context.Context) error {
		switch {
		case !*wait:
			return pause(ctx)
		case period.isPlanned():
			return base.Usagef("-wait cannot be combined with -from").WithHint("when the time has come, repeat the command with -wait instead of -from")
		case target.isForOneNode(w.Command):
			return base.Usagef("-wait needs a pause on all nodes").WithHint("to wait for the runs of one node, use yacron2 node drain")
		}
		if code := w.Report(pause(ctx)); code != base.ExitOK {
			return base.ExitCode(code)
		}
		w.Job = "" // No later error is about an unknown job.
		return w.await(ctx)
	}
}

// await returns nil once the jobs of all pauses are idle.
func (w *pauseWait) await(ctx context.Context) error {
	var delay base.RetryPause
	var shown string
	for lastKnown := w.Now(); ; {
		progress, err := w.fetch(ctx)
		_, isFinal := errors.AsType[*base.Failure](err)
		switch {
		case isFinal, err != nil && !base.MayRecover(err):
			return err
		case err == nil && progress.Idle:
			w.printIdle(progress.Until)
			return nil
		case err == nil && len(progress.Unconfirmed) == 0:
			lastKnown = w.Now()
		case w.Now().Sub(lastKnown) > confirmPatience:
			return w.unknownError(progress.Unconfirmed, err)
		}
		if text := awaitedText(&progress); text != shown && text != "" {
			w.Hintf("waiting for %s", text)
			shown = text
		}
		if err := delay.Sleep(ctx); err != nil {
			return err
		}
	}
}

// fetch returns the combined progress of all pauses. It returns a *failure if waiting longer cannot help.
func (w *pauseWait) fetch(ctx context.Context) (all api.PauseProgress, err error) {
	all.Idle = true
	for _, p := range w.pauses {
		var one api.PauseProgress
		if p.pattern != "" {
			one, err = w.Client.PauseProgressLabelled(ctx, p.pattern, w.Labels())
		} else {
			one, err = w.Client.PauseProgress(ctx, p.name)
		}
		switch {
		case api.StatusOf(err) == http.StatusConflict:
			return all, base.Failf("the pause of %s has ended before all runs did", p.subject).WithHint("repeat the command, with a longer -for if necessary")
		case err != nil:
			return all, err
		case one.Until.Before(p.until.Time):
			return all, base.Failf("the pause of %s was replaced by one that ends at %s", p.subject, render.Instant(one.Until))
		}
		all.Idle = all.Idle && one.Idle
		all.Running, all.Unconfirmed = append(all.Running, one.Running...), append(all.Unconfirmed, one.Unconfirmed...)
	}
	all.Until = slices.MinFunc(w.pauses, func(a, b awaitedPause) int { return a.until.Compare(b.until.Time) }).until
	return all, nil
}

func (w *pauseWait) printIdle(until api.Instant) {
	if w.Format != base.FormatJSON {
		w.Printf("No run is in progress, and none is scheduled to start before %s.\n", render.Instant(until))
	}
}

// awaitedText lists the runs and the nodes that the command waits for.
func awaitedText(p *api.PauseProgress) string {
	runs := lists.Map(p.Running, func(r api.JobOnNode) string { return r.Job + " on " + r.Node })
	nodes := lists.Map(p.Unconfirmed, func(n api.UnconfirmedNode) string { return "node " + n.Node })
	return render.Plain(render.Names(lists.Distinct(append(runs, nodes...)), render.ListedHosts))
}

// unknownError explains why the wait has failed. err is the error of the last request, and may be nil.
func (w *pauseWait) unknownError(nodes []api.UnconfirmedNode, err error) error {
	const stays = "the pause remains in effect: repeat the command to wait again, or end the pause with yacron2 resume"
	if err != nil {
		return w.Explain(err).WithHint(stays)
	}
	f := base.Failf("it is not known whether the jobs have stopped on all nodes")
	for _, n := range render.Last(lists.Distinct(nodes), render.ListedHosts) {
		f = f.WithHint("node %s: %s", render.Plain(n.Node), render.Plain(n.Reason))
	}
	return f.WithHint(stays)
}
