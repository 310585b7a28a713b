package control

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
)

// The agent keeps no queue. Before each start, the command asks for a new plan of that one firing, and the agent refuses a
// start whose plan is outdated. The command can therefore ask again after any error, and can follow someone else's repair.

const (
	// repairedAtOnce is how many jobs are repaired side by side.
	repairedAtOnce = 16
	// repairPatience is how long the agent may be unable to start a firing, or to say what has become of it.
	repairPatience = 3 * time.Minute
	// turnPatience is how long a repair waits for the other runs of a job with Forbid or Replace.
	turnPatience = time.Hour
)

// The values of RepairResult.Result.
const (
	resultRepaired  = "repaired"
	resultDismissed = "dismissed"
	resultFailedNow = "failed"
	resultLeft      = "left"
	resultNotBegun  = "not-tried"
)

// RepairResult says what has become of one planned firing, or of one dismissal.
type RepairResult struct {
	Job    string      `json:"job"`
	Host   string      `json:"host,omitempty"`
	Firing api.Instant `json:"firing"`
	Result string      `json:"result"`
	Reason string      `json:"reason,omitempty"`

	runIDs   []string // the failures that the plan has shown
	goesOnTo bool     // the later firings of the job may run although this one is not repaired
}

// lockedWriter lets several goroutines write whole lines.
type lockedWriter struct {
	mu *sync.Mutex
	io.Writer
}

func (w lockedWriter) Write(data []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.Writer.Write(data)
}

// repairAll repairs the planned firings, and prints what is left.
func (r *repairing) repairAll(ctx context.Context) error {
	for _, w := range r.Plan.Work {
		for _, f := range w.Firings {
			r.Results = append(r.Results, RepairResult{Job: w.Job, Host: w.Host, Firing: f.Firing, Result: resultNotBegun, runIDs: f.RunIDs})
		}
	}
	queues := lists.Group(r.Results, func(f RepairResult) [2]string { return [2]string{f.Job, f.Host} })
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()

	shared, output := *r.Command, new(sync.Mutex)
	shared.Stdout, shared.Stderr = lockedWriter{output, r.Stdout}, lockedWriter{output, r.Stderr}
	var progress sync.Mutex
	var workers sync.WaitGroup
	ended, turns := 0, make(chan struct{}, repairedAtOnce)
	for _, queue := range queues {
		slices.SortStableFunc(queue, func(a, b RepairResult) int { return a.Firing.Compare(b.Firing.Time) })
		turns <- struct{}{}
		workers.Go(func() {
			defer func() { <-turns }()
			for i := 0; i < len(queue) && ctx.Err() == nil; i++ {
				f := &queue[i]
				(&firingRepair{jobRun: &jobRun{Command: new(shared)}, query: r.query, RepairResult: f}).run(ctx)
				progress.Lock()
				ended++
				shared.Printf("[%d/%d] %s  %s  %s\n", ended, len(r.Results), render.Plain(f.name()), render.Instant(f.Firing), render.Plain(f.Result+render.Prefixed(": ", f.Reason)))
				progress.Unlock()
				if f.Result != resultRepaired && !f.goesOnTo {
					return
				}
			}
		})
	}
	workers.Wait()
	r.Results = slices.Concat(queues...)
	if isComplete := r.printSummary(queues); ctx.Err() != nil {
		return base.ExitCode(base.ExitInterrupted)
	} else if !isComplete {
		return base.ExitCode(base.ExitFailed)
	}
	return nil
}

func (f *RepairResult) name() string { return f.Job + render.Prefixed(" on ", f.Host) }

// printSummary says what is repaired and what is left, and reports whether nothing is left.
func (r *repairing) printSummary(queues [][]RepairResult) bool {
	var rows [][]string
	repaired := 0
	for _, queue := range queues {
		left := slices.DeleteFunc(slices.Clone(queue), func(f RepairResult) bool { return f.Result == resultRepaired })
		repaired += len(queue) - len(left)
		if len(left) > 0 {
			first := left[0]
			rows = append(rows, []string{first.name(), render.Count(len(left), "firing"), render.Instant(first.Firing), first.Result + render.Prefixed(": ", first.Reason)})
		}
	}
	r.Printf("Repaired %d of %s.\n", repaired, render.Count(len(r.Results), "firing"))
	r.PrintSection([]string{"JOB", "LEFT", "FIRST", "RESULT"}, rows)
	return len(rows) == 0
}

// firingRepair repairs one firing.
type firingRepair struct {
	*jobRun
	*RepairResult
	query api.RepairQuery

	started   []string  // the steps that this command has started
	lastRun   *api.Run  // the newest of their runs that has ended
	deadline  time.Time // when the command gives up, unless the firing makes progress
	obstacle  string    // why the command is still waiting
	announced string    // the last obstacle that was printed
	waitedAt  time.Time // when the first obstacle appeared
}

// run sets the result of the firing.
func (f *firingRepair) run(ctx context.Context) {
	f.query.Selection, f.query.Node, f.query.Latest = api.Selection{Jobs: []string{f.Job}}, f.Host, false
	f.query.From = f.Firing.UTC().Format(time.RFC3339)
	f.query.To, f.Command.Job, f.deadline = f.query.From, f.Job, f.Now().Add(repairPatience)
	var pause base.RetryPause
	for f.Result == resultNotBegun {
		starts := len(f.started)
		switch err := f.advance(ctx); {
		case ctx.Err() != nil && f.Result == resultNotBegun:
			f.Result, f.Reason = resultLeft, "interrupted"+render.If(len(f.started) > 0, "; the run continues")
		case f.Result != resultNotBegun, len(f.started) > starts && err == nil:
		case api.StatusOf(err) == http.StatusNotFound:
			f.Result, f.Reason = resultLeft, "the agent no longer has the job, or was downgraded"
		case err != nil && !base.MayRecover(err) && api.CodeOf(err) != api.CodeChanged:
			f.Result, f.Reason = resultLeft, f.Explain(err).Text
		case f.Now().After(f.deadline):
			f.Result, f.Reason = resultLeft, f.obstacle
		default:
			if api.CodeOf(err) == api.CodeChanged {
				f.obstacle = "the agent cannot rule out yet that someone has just started this firing"
			} else if err != nil {
				f.obstacle = f.Explain(err).Text
			}
			f.announceWait()
			_ = pause.Sleep(ctx) // The next round notices an interruption.
		}
	}
}

// announceWait says why the firing is waiting, once that has lasted for a few seconds.
func (f *firingRepair) announceWait() {
	if f.obstacle == "" || f.obstacle == f.announced {
		return
	}
	if f.waitedAt = cmp.Or(f.waitedAt, f.Now()); f.Now().Sub(f.waitedAt) > 3*time.Second {
		f.announced = f.obstacle
		f.Hintf("%s waits: %s", f.name(), f.obstacle)
	}
}

// advance asks what the firing needs now, and either sets the result, starts the firing, or leaves it for the next call.
func (f *firingRepair) advance(ctx context.Context) error {
	plan, err := f.Client.RepairPlan(ctx, f.query)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(plan.Work, func(w api.RepairWork) bool { return w.Job == f.Job && w.Host == f.Host && w.State != api.RepairManual })
	switch {
	case i >= 0:
	case plan.Dismissed && len(f.started) == 0:
		f.Result, f.Reason, f.goesOnTo = resultLeft, "it was dismissed meanwhile", true
		return nil
	default:
		f.Result, f.Reason = resultRepaired, render.If(len(f.started) == 0, "it has succeeded meanwhile")
		return nil
	}

	switch w := &plan.Work[i]; {
	case w.State == api.RepairInProgress, w.State == api.RepairRepeating:
		f.deadline, f.obstacle = f.Now().Add(repairPatience), ""
	case w.State == api.RepairNoRecords, w.State == api.RepairNeedsHost: // A failover or a restart may be in progress.
		f.obstacle = w.Reason
	case w.State != api.RepairReady:
		f.Result, f.Reason, f.goesOnTo = resultLeft, w.Reason, w.State == api.RepairApproval
		if f.lastRun != nil && f.lastRun.Outcome != api.OutcomeSuccess {
			f.Result, f.Reason = resultFailedNow, view.CauseText(f.lastRun)
		}
	case slices.ContainsFunc(w.Firings[0].RunIDs, func(id string) bool { return !slices.Contains(f.runIDs, id) }):
		f.Result, f.Reason = resultFailedNow, f.failureText(ctx, w)
	case slices.Contains(f.started, w.Steps[0]): // The record of the new run is still on its way.
		f.obstacle = "the run has left no result so far"
	default:
		return f.startWork(ctx, w)
	}
	return nil
}

// failureText describes the newest failure of some work.
func (f *firingRepair) failureText(ctx context.Context, w *api.RepairWork) string {
	step, ids := w.Steps[0], w.Firings[0].RunIDs
	record, _ := f.Client.OnNode(f.Host).RunRecord(ctx, step, ids[0]) // Without the record, the text has no cause.
	if record.Run == nil {
		return step + " has failed again"
	}
	return render.If(step != f.Job, step+": ") + view.WithErrorLine(view.CauseText(record.Run), record.Run.ErrorLine)
}

// startWork starts the firing, and waits for the end of its first run.
func (f *firingRepair) startWork(ctx context.Context, w *api.RepairWork) error {
	start, err := f.Client.Repair(ctx, w, w.Firings[0])
	switch {
	case err != nil:
		return err
	case start.Code == api.StartForbidden:
		f.obstacle, f.waitedAt = start.Reason, cmp.Or(f.waitedAt, f.Now())
		f.deadline = f.waitedAt.Add(turnPatience)
		return nil
	case start.Code == api.StartUnconfirmed:
		f.obstacle = start.Reason
		return nil
	case start.State == api.StartFailed && start.RunID == "":
		f.Result, f.Reason = resultLeft, start.Reason
		return nil
	case start.State == api.StartWaiting && start.RunID != "":
		f.Hintf("%s waits: %s", f.name(), start.Reason)
	}
	f.started = append(f.started, w.Steps[0])
	if start.RunID != "" { // Otherwise the job's owner starts it.
		f.Command.Job = w.Steps[0]
		f.lastRun, err = f.waitForRun(ctx, start)
		f.obstacle = errorText(err)
	}
	if f.lastRun != nil && f.lastRun.Outcome == api.OutcomeSkipped { // A skipped run leaves the plan as it was.
		step := w.Steps[0]
		f.Result, f.Reason = resultLeft, render.If(step != f.Job, step+": ")+view.CauseText(f.lastRun)
	}
	f.deadline = f.Now().Add(repairPatience)
	return nil
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
