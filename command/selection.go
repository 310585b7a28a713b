package command

import (
	"context"
	"errors"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/lists"
)

// This file has what all commands share that take a set of jobs: names or patterns as arguments, and -label.

const selectionUsage = "[options] [JOB|PATTERN ...]"

// selectionOptions holds the options that select jobs, in addition to the arguments.
type selectionOptions struct {
	patterns []string // from -match, -job or -all
	labels   []string
}

// addSelection adds -label to a command that takes a set of jobs.
func (c *command) addSelection() {
	c.flags.list(&c.selecting.labels, "label", "Only the jobs that have the label `KEY=VALUE`. Can be repeated, and each label narrows the set.")
}

// parseSelection sets c.selection. It rejects an empty argument, so that an unset shell variable cannot widen the set.
func (c *command) parseSelection() (err error) {
	if slices.Contains(c.args, "") {
		return usagef("the job name or pattern is empty")
	}
	if c.selection, err = jobset.Parse(lists.Distinct(slices.Concat(c.args, c.selecting.patterns)), c.selecting.labels); err != nil {
		return usagef("-label: %v", err)
	}
	return nil
}

// apiSelection returns the selection for a request.
func (c *command) apiSelection() api.Selection {
	return api.Selection{Jobs: c.selection.Patterns, Labels: api.LabelsOf(c.selection.Labels)}
}

// selects reports whether the selection contains a job.
func (c *command) selects(job api.Job) bool { return c.selection.Matches(job.Name, job.Labels) }

// selectsRemoved reports whether the selection contains the job of a run. A removed job has no labels.
func (c *command) selectsRemoved(run api.RemovedRun) bool { return c.selection.Matches(run.Job, nil) }

// compareSelection compares the selection with some jobs, and with the removed jobs that still run.
func (c *command) compareSelection(jobs []api.Job, removed []api.RemovedRun) (warning string, err error) {
	return c.selection.Check(func(yield func(string, map[string]string) bool) {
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

// checkSelection returns an error for an unknown name or label, and warns of a pattern without a match. It asks for the
// jobs of all hosts only if found, which may be a part of them, leaves a doubt.
func (c *command) checkSelection(ctx context.Context, found []api.Job, removed []api.RemovedRun) error {
	if warning, _ := c.compareSelection(found, removed); warning == "" {
		return nil
	}
	all, err := c.client.AllNodes().QueryJobs(ctx, api.JobQuery{Brief: true})
	if err != nil {
		return err
	}
	warning, err := c.compareSelection(all, removed)
	if unknown, ok := errors.AsType[*jobset.UnknownError](err); ok && unknown.Label != "" {
		known := lists.Distinct(slices.Concat(lists.Map(all, func(j api.Job) []string { return jobset.Pairs(j.Labels) })...))
		return failf("%v%s", unknown, didYouMean(unknown.Label, known)).withHint("yacron2 job show JOB prints the labels of a job")
	} else if ok {
		c.job = unknown.Name
		return c.unknownJob(ctx)
	}
	printWarning(c.Env, warning)
	return nil
}

// labels returns the labels of the selection for a request.
func (c *command) labels() api.Labels { return api.LabelsOf(c.selection.Labels) }
