package control

import (
	"context"
	"maps"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
)

// executeSelection starts the jobs that the arguments and -label select.
func (c *jobRun) executeSelection(ctx context.Context) error {
	if err := c.checkOptions(); err != nil {
		return err
	}
	c.Selection = c.Selection.PreferNames(func(name string) bool { return lookup.IsJob(ctx, c.Command, name) })
	if c.namesOneJob() {
		if c.Job = c.Selection.Patterns[0]; !c.from.IsZero() {
			return c.backfill(ctx, []string{c.Job})
		}
		return c.execute(ctx)
	}
	names, err := c.selectedNames(ctx)
	if err != nil {
		return err
	}
	if len(names) > 1 && !c.Selection.HasOnlyNames() && !c.autoApprove {
		for _, name := range names {
			c.Notef("  %s", name)
		}
		if !c.IsApproved("Start these "+render.Count(len(names), "job")+"?", "start them") {
			return base.Failf("nothing was started")
		}
	}
	if !c.from.IsZero() {
		return c.backfill(ctx, names)
	}
	failed := false
	for _, name := range names {
		code := c.executeOne(ctx, name)
		if code == base.ExitInterrupted {
			return base.ExitCode(code)
		}
		failed = failed || code != base.ExitOK
	}
	return base.FailedIf(failed)
}

func (c *jobRun) checkOptions() error {
	if len(c.Selection.Patterns)+len(c.Selection.Labels) == 0 {
		return base.Usagef("a job name is required")
	}
	if err := c.checkRollOptions(); err != nil {
		return err
	}
	if err := c.checkFiringOptions(); err != nil {
		return err
	}
	if c.wait && !c.from.IsZero() {
		return base.Usagef("-from already waits for each run: omit -wait")
	}
	return nil
}

func (c *jobRun) namesOneJob() bool {
	return c.Selection.HasOnlyNames() && len(c.Selection.Patterns) == 1
}

// selectedNames returns the names of the selected jobs of all hosts. A misspelled name is an error, so that none of the jobs
// is started.
func (c *jobRun) selectedNames(ctx context.Context) ([]string, error) {
	jobs, err := c.Client.AllNodes().QueryJobs(ctx, api.JobQuery{Brief: true})
	if err != nil {
		return nil, err
	}
	if err := c.CheckSelection(ctx, jobs, nil); err != nil {
		return nil, err
	}
	jobs = slices.DeleteFunc(jobs, func(j api.Job) bool { return !c.Selects(j) })
	if len(jobs) == 0 {
		return nil, base.Failf("nothing was started, because no job is selected")
	}
	return lists.Distinct(base.JobNames(jobs)), nil
}

// executeOne starts one job of several, prints its error, and adds its results to those of c. It returns the exit code.
func (c *jobRun) executeOne(ctx context.Context, name string) int {
	one := c.forJob(name)
	if c.wait || c.batch > 0 {
		c.Notef("%s:", name) // The job's output does not name the job.
	}
	err := one.execute(ctx)
	if len(one.results) == 0 && err != nil {
		one.recordStart(one.node, c.at.Time, api.Start{}, err)
	}
	c.addResultsOf(one)
	return one.Report(err)
}

// forJob returns the same command for a given job, without results.
func (c *jobRun) forJob(name string) *jobRun {
	own := *c.Command
	own.Job = name
	return &jobRun{
		Command: &own, at: c.at, from: c.from, to: c.to, again: c.again, wait: c.wait,
		set: maps.Clone(c.set), node: c.node, batch: c.batch, maxFailures: c.maxFailures,
	}
}

// addResultsOf adds the results of a command from forJob.
func (c *jobRun) addResultsOf(one *jobRun) {
	for _, result := range one.results {
		result.Job = render.If(!c.namesOneJob(), one.Job)
		c.results = append(c.results, result)
	}
}
