package command

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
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

// patternFlag adds an option that takes the same names or patterns as the arguments. An empty value selects all jobs.
func (c *command) patternFlag(name string) {
	c.flags.repeatable(name, "A `PATTERN` of job names, the same as an argument. Can be repeated.", func(pattern string) error {
		c.selecting.patterns = append(c.selecting.patterns, cmp.Or(pattern, "*"))
		return nil
	})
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

// warnIfNoJobMatches explains an empty result of a command that reads past records. An unknown name is not an error there,
// because its job may have been removed.
func (c *command) warnIfNoJobMatches(ctx context.Context) {
	if c.selection.IsAll() {
		return
	}
	if all, err := c.client.AllNodes().QueryJobs(ctx, api.JobQuery{Brief: true}); err == nil { // only for the warning
		warning, _ := c.compareSelection(all, nil)
		printWarning(c.Env, warning)
	}
}

// targetPatterns returns a pattern for each pause or silence that the selection stands for.
func (c *command) targetPatterns() []string {
	if len(c.selection.Patterns) == 0 && len(c.selection.Labels) > 0 {
		return []string{"*"}
	}
	return c.selection.Patterns
}

// isJob reports whether any host has a job with exactly this name.
func (c *command) isJob(ctx context.Context, name string) bool {
	jobs, _ := c.client.AllNodes().QueryJobs(ctx, api.JobQuery{Name: name}) // The next request reports an error.
	return len(jobs) > 0
}

// checkNames returns an error for the first name that no job of any host has. It skips patterns.
func (c *command) checkNames(ctx context.Context, patterns []string) error {
	for _, name := range slices.DeleteFunc(slices.Clone(patterns), jobset.IsPattern) {
		_, err := c.client.Job(ctx, name)
		if api.StatusOf(err) == http.StatusNotFound {
			var ofOtherHosts []api.Job
			if ofOtherHosts, err = c.client.AllNodes().QueryJobs(ctx, api.JobQuery{Name: name}); err == nil && len(ofOtherHosts) == 0 {
				c.job = name
				return c.unknownJob(ctx).withHint("nothing was changed")
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// changeEach calls change for each pattern, and continues after a failure. If there are several, it first checks all names,
// so that a misspelled name changes nothing. With -format=json, it prints the results of several patterns as one list.
func (c *command) changeEach(ctx context.Context, patterns []string, change func(pattern string) error) error {
	if len(patterns) > 1 {
		if err := c.checkNames(ctx, patterns); err != nil {
			return err
		}
	}
	stdout, client, code := c.Stdout, c.client, exitOK
	printsList, results := c.format == formatJSON && len(patterns) > 1, []json.RawMessage{}
	for _, pattern := range patterns {
		var result bytes.Buffer
		if printsList {
			c.Stdout = &result
		}
		c.client = client // A change may have pointed it to the host of its job.
		if code = max(code, c.report(change(pattern))); code == exitMisuse {
			return exitCode(code)
		}
		if result.Len() > 0 {
			results = append(results, result.Bytes())
		}
	}
	if c.Stdout = stdout; printsList {
		return cmp.Or[error](c.json(results, "  "), exitCode(code))
	}
	return exitCode(code)
}

// targetOf returns the jobs of a pause or a silence.
func targetOf(pattern string, labels api.Labels) jobset.Target {
	return jobset.Target{Pattern: pattern, Labels: labels.Map()}
}

// labels returns the labels of the selection for a request.
func (c *command) labels() api.Labels { return api.LabelsOf(c.selection.Labels) }
