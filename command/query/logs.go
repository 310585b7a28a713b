package query

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/view"
)

// jobLogs holds the options of `logs`.
type jobLogs struct {
	*base.Command
	run, node           string
	failed, follow, raw bool
	query               api.LineQuery // of a search
}

// LogsCommand defines "yacron2 logs".
func LogsCommand(cmd *base.Command) base.Action {
	c := &jobLogs{Command: cmd}
	c.Describe("Show, follow or search the output of jobs", base.SelectionUsage, `
Prints the last captured lines of a job's latest run on any node, to standard
output and standard error. With -run or -failed, prints the whole output of one
run. A note on standard error replaces lines that are not kept.

With -grep, -from, -to or -n, or with several jobs, lists the newest lines of all
runs, each with its time, job, node and run. Without a job, it searches all jobs,
and -failed selects all runs that failed or were lost.

On a terminal, control sequences appear as text such as \x1b[1m, so that a job
cannot control your terminal. Files and pipes get the output unchanged.

Exit codes: 0 success, 1 the request failed or was interrupted, or the node with
the output cannot be asked, 2 invalid usage.`)
	c.Flags.StringVar(&c.run, "run", "", "Print the whole output of the run with this `ID`, or with these last eight digits.")
	c.Flags.BoolVar(&c.failed, "failed", false, "Print the whole output of the newest run that failed or was lost.")
	c.Flags.BoolVar(&c.follow, "f", false, "Follow the output until the run ends.")
	c.Flags.BoolVar(&c.raw, "raw", false, "Pass control sequences, such as colours, to the terminal.")
	c.Flags.StringVar(&c.node, "node", "", "Look only at the runs on this `NODE`. Needed if several hosts have their own job of that name.")
	c.ClusterFlag()
	c.searchFlags()
	return func(ctx context.Context) (err error) {
		if c.searches(ctx) {
			return c.search(ctx)
		}
		if len(c.Args) == 0 && (c.follow || c.Flags.Given("run")) {
			return base.Usagef("-f and -run need the name of a job")
		}
		if len(c.Args) == 0 {
			return base.Usagef("a job name is required, or an option such as -grep or -from")
		}
		c.Job = c.Args[0]
		switch hasRun := c.Flags.Given("run"); {
		case hasRun && c.failed:
			return base.Usagef("-run and -failed are mutually exclusive")
		case hasRun && c.run == "":
			return base.Usagef("-run needs the ID of a run")
		case !hasRun: // an ID identifies the run on any host
			c.node, err = lookup.ChooseNamedNode(ctx, c.Command, c.node)
			if err != nil {
				return err
			}
		}
		if c.failed {
			c.run, err = c.newestFailure(ctx)
		} else {
			c.run, err = lookup.WholeRunID(ctx, c.Command, c.run)
		}
		if err != nil {
			return err
		}
		if c.run == "" {
			err = c.printLatest(ctx)
		} else {
			err = c.printRun(ctx)
		}
		if err == nil {
			view.NoteUncaptured(ctx, c.Command)
		}
		return err
	}
}

// newestFailure returns the ID of the newest run of the job that failed or was lost. status shows both as failing.
func (c *jobLogs) newestFailure(ctx context.Context) (string, error) {
	if c.NodeOnly {
		return "", base.Usagef("-failed covers all nodes: omit -cluster=false")
	}
	job, _ := c.Client.Job(ctx, c.Job) // it may have been removed
	query := api.RunQuery{Job: c.Job, Node: cmp.Or(c.node, job.Host), Status: []string{api.OutcomeFailure, api.OutcomeLost}}
	failures, err := recordsOf(ctx, c.Client, query, 1)
	if err != nil {
		return "", err
	}
	if len(failures) > 0 && failures[0].Run != nil {
		run, zone := failures[0].Run, view.ZoneFor(&job)
		id := c.Style().RunID(run.ID)
		if run.Outcome == api.OutcomeLost { // The time of its end is unknown.
			c.Notef("run %s started on node %s at %s, and was lost", id, run.Node, zone.Instant(run.StartedAt))
		} else {
			c.Notef("run %s failed on node %s at %s", id, run.Node, zone.Instant(run.FinishedAt))
		}
		return run.ID, nil
	}
	if _, err := c.Client.Job(ctx, c.Job); err != nil {
		return "", err
	}
	return "", base.Failf("the history has no failed run of %s", c.Job)
}

// printRun prints the whole output of one run.
func (c *jobLogs) printRun(ctx context.Context) error {
	end, err := c.Client.WholeLogs(ctx, c.Job, c.run, c.follow, c.print)
	switch {
	case api.StatusOf(err) == http.StatusNotFound:
		if _, err := c.Client.Job(ctx, c.Job); err != nil {
			return err // An unknown job has the same status as an unknown run.
		}
		return base.Failf("%s has no run %q in the history", c.Job, c.run)
	case err != nil:
		return err
	case end.Error != "":
		return base.Failf("the output is incomplete: %s", end.Error)
	case end.Reason == api.LogEndRunning:
		c.Hintf("the run has not ended: -f follows it")
	}
	return nil
}

// printLatest prints the last lines of the latest run.
func (c *jobLogs) printLatest(ctx context.Context) error {
	if followed, err := c.followRunning(ctx); followed {
		return err
	}
	read := c.ScopedClient().LogsSoFar
	if c.follow {
		read = c.ScopedClient().Logs
	}
	end, err := read(ctx, c.Job, c.print)
	switch {
	case err != nil:
		return err
	case end.Reason == api.LogEndNoOutput:
		c.explainNoRun(ctx)
	case end.Node != "" && end.Reason == api.LogEndRunning:
		c.Hintf("%s is running on node %s", c.Job, end.Node)
	case end.Node != "":
		c.Hintf("this run was on node %s", end.Node)
	}
	return nil
}

// followRunning follows the newest run in progress on any node, if the options ask for that and there is one.
func (c *jobLogs) followRunning(ctx context.Context) (followed bool, err error) {
	if !c.follow || c.NodeOnly {
		return false, nil
	}
	job, _ := c.Client.AllNodes().Job(ctx, c.Job) // the next request reports the error
	running := slices.DeleteFunc(job.RunningOn, func(r api.RunningRun) bool { return r.Unreachable || c.node != "" && r.Node != c.node })
	if len(running) == 0 {
		return false, nil
	}
	run := slices.MaxFunc(running, func(a, b api.RunningRun) int { return a.StartedAt.Compare(b.StartedAt.Time) })
	end, err := c.Client.RunLogs(ctx, c.Job, run.ID, run.Node, c.print)
	if err == nil && end.Reason == api.LogEndRunning {
		err = base.Failf("node %s is not responding: run %s may continue", run.Node, run.ID)
	}
	return true, err
}

func (c *jobLogs) print(line api.LogLine) error { return view.PrintLine(c.Env, line, c.raw) }

// explainNoRun says why there is no latest run.
func (c *jobLogs) explainNoRun(ctx context.Context) {
	why, _ := c.Client.Why(ctx, c.Job, time.Time{}) // only for the hint
	runs := slices.DeleteFunc(why.Runs, func(r api.Run) bool { return c.node != "" && r.Node != c.node })
	switch {
	case len(runs) > 0:
		c.Hintf("%s has no recent output: -run %s selects its newest recorded run", c.Job, c.Style().RunID(runs[len(runs)-1].ID))
	case !why.RecordsFrom.IsZero():
		c.Hintf("%s: %s", c.Job, lacksRecordsText(why.RecordsFrom))
	case c.NodeOnly || c.node != "":
		c.Hintf("%s has not run %s yet", c.Job, lookup.PlaceText(c.Command, c.node))
	default:
		c.Hintf("%s has not run yet", c.Job)
	}
}
