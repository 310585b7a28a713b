package base

import (
	"context"
	"errors"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/lists"
)

// This file has what all commands share that take a set of jobs: names or patterns as arguments, and -label.

// SelectionUsage is the usage line of a command that takes a set of jobs.
const SelectionUsage = "[options] [JOB|PATTERN ...]"

// SelectionOptions holds the options that select jobs, in addition to the arguments.
type SelectionOptions struct {
	Patterns []string // from -match, -job or -all
	Labels   []string
}

// AddSelection adds -label to a command that takes a set of jobs.
func (c *Command) AddSelection() {
	c.Flags.List(&c.Selecting.Labels, "label", "Only the jobs that have the label `KEY=VALUE`. Can be repeated, and each label narrows the set.")
}

// parseSelection sets c.Selection. It rejects an empty argument, so that an unset shell variable cannot widen the set.
func (c *Command) parseSelection() (err error) {
	if slices.Contains(c.Args, "") {
		return Usagef("the job name or pattern is empty")
	}
	if c.Selection, err = jobset.Parse(lists.Distinct(slices.Concat(c.Args, c.Selecting.Patterns)), c.Selecting.Labels); err != nil {
		return Usagef("-label: %v", err)
	}
	return nil
}

// APISelection returns the selection for a request.
func (c *Command) APISelection() api.Selection {
	return api.Selection{Jobs: c.Selection.Patterns, Labels: api.LabelsOf(c.Selection.Labels)}
}

// Selects reports whether the selection contains a job.
func (c *Command) Selects(job api.Job) bool { return c.Selection.Matches(job.Name, job.Labels) }

// SelectsRemoved reports whether the selection contains the job of a run. A removed job has no labels.
func (c *Command) SelectsRemoved(run api.RemovedRun) bool { return c.Selection.Matches(run.Job, nil) }

// CompareSelection compares the selection with some jobs, and with the removed jobs that still run.
func (c *Command) CompareSelection(jobs []api.Job, removed []api.RemovedRun) (warning string, err error) {
	return c.Selection.Check(func(yield func(string, map[string]string) bool) {
		for i := range jobs {
			if !yield(jobs[i].Name, jobs[i].Labels) {
				return
			}
		}
		for _, run := range removed {
			if !yield(run.Job, nil) {
				return
			}
		}
	})
}

// CheckSelection returns an error for an unknown name or label, and warns of a pattern without a match. It asks for the
// jobs of all hosts only if found, which may be a part of them, leaves a doubt.
func (c *Command) CheckSelection(ctx context.Context, found []api.Job, removed []api.RemovedRun) error {
	if warning, _ := c.CompareSelection(found, removed); warning == "" {
		return nil
	}
	all, err := c.Client.AllNodes().QueryJobs(ctx, api.JobQuery{Brief: true})
	if err != nil {
		return err
	}
	warning, err := c.CompareSelection(all, removed)
	if unknown, ok := errors.AsType[*jobset.UnknownError](err); ok && unknown.Label != "" {
		known := lists.Distinct(slices.Concat(lists.Map(all, func(j api.Job) []string { return jobset.Pairs(j.Labels) })...))
		return Failf("%v%s", unknown, render.DidYouMean(unknown.Label, known)).WithHint("yacron2 job show JOB prints the labels of a job")
	} else if ok {
		c.Job = unknown.Name
		return c.UnknownJob(ctx)
	}
	PrintWarning(c.Env, warning)
	return nil
}

// Labels returns the labels of the selection for a request.
func (c *Command) Labels() api.Labels { return api.LabelsOf(c.Selection.Labels) }
