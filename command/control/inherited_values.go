package control

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/shell"
)

// The agent gives a repeat the values that a user has set for the earlier run of the firing. This file finds these
// values before the start, so that a command can print them or refuse the repeat.

// inheritance describes the values that the repeat of one firing gets from an earlier run.
type inheritance struct {
	job    *api.Job
	run    *api.Run
	values map[string]string
}

// inheritanceOf returns the values that a repeat of a run inherits, if the user gives it the values in set.
func inheritanceOf(job *api.Job, run *api.Run, set map[string]string) inheritance {
	values := maps.Clone(view.StartValues(run).Set)
	if !job.Remote { // Only its host knows the parameters of a job.
		values = declared(job.Parameters, values)
	}
	for name := range set {
		delete(values, name)
	}
	return inheritance{job: job, run: run, values: values}
}

// defaultOf returns the value that a parameter has if nobody sets it. ok is false if there is no such fixed value.
func defaultOf(job *api.Job, name string) (value string, ok bool) {
	for _, p := range job.Parameters {
		if p.Name == name {
			return p.Default, p.From == "" && !p.Required
		}
	}
	return "", false
}

// isAmbiguous reports whether the user may expect the defaults instead. That is not the case in a repair, but after a
// success the values may be those of a dry run.
func (i inheritance) isAmbiguous() bool {
	if i.run.Outcome != api.OutcomeSuccess {
		return false
	}
	for name, value := range i.values {
		if usual, ok := defaultOf(i.job, name); !ok || value != usual {
			return true
		}
	}
	return false
}

// options returns the values as options, for a message.
func (i inheritance) options() string {
	var args []string
	for _, name := range slices.Sorted(maps.Keys(i.values)) {
		args = append(args, "-set", name+"="+i.values[name])
	}
	return shell.Join(args...)
}

func printInheritance(c *base.Command, i inheritance) {
	if len(i.values) > 0 {
		c.Hintf("%s keeps %s from its earlier run of %s", i.job.Name, i.options(), render.Instant(i.run.Firing))
	}
}

// printLaterInheritances prints the values that the steps after some jobs inherit when these jobs are repeated.
func printLaterInheritances(ctx context.Context, c *base.Command, chain *api.Chain, repeated []string, firings []time.Time) error {
	repeated = slices.Clone(repeated)
	for _, s := range chain.Steps {
		if !slices.ContainsFunc(s.After, func(name string) bool { return slices.Contains(repeated, name) }) {
			continue
		}
		repeated = append(repeated, s.Name)

		// A parameter with a source gets a new value from there.
		withoutSource := slices.DeleteFunc(slices.Clone(s.Parameters), func(p api.Parameter) bool { return p.From != "" })
		found, err := findInheritances(ctx, c, &api.Job{Name: s.Name, Parameters: withoutSource}, "", firings, nil)
		if err != nil {
			return err
		}
		for _, i := range found {
			printInheritance(c, i)
		}
	}
	return nil
}

// canInherit reports whether a job may have a parameter that is not in set.
func canInherit(job *api.Job, set map[string]string) bool {
	return job.Remote || len(declared(job.Parameters, set)) < len(job.Parameters)
}

// findInheritances returns an entry for each of the firings whose repeat inherits values. firings must be sorted and not
// empty. If node is not "", only the runs on that node count.
func findInheritances(ctx context.Context, c *base.Command, job *api.Job, node string, firings []time.Time, set map[string]string) ([]inheritance, error) {
	if !canInherit(job, set) {
		return nil, nil
	}
	newest := make(map[int64]*api.Run) // by firing
	keepNewest := func(r *api.RunRecord) {
		if r.Run == nil || r.Run.StartedAt.IsZero() || r.Run.Trial {
			return
		}
		firing := r.Run.Firing.Unix()
		if known := newest[firing]; known == nil || r.Run.StartedAt.After(known.StartedAt.Time) {
			newest[firing] = r.Run
		}
	}

	// Only a manual start sets values. Polls and repeated steps pass them on, but there can be very many such records.
	var found []inheritance
	for _, triggers := range [][]string{{"manual"}, {"retry", "after"}} {
		query := api.RunQuery{Job: job.Name, Node: node, From: firings[0].Add(-lookup.ClockMargin), Trigger: triggers}
		if err := lookup.ForEachRecord(ctx, c, query, keepNewest); err != nil {
			return nil, err
		}
		found = nil
		for _, at := range firings {
			if i := inheritanceOf(job, newest[at.Unix()], set); len(i.values) > 0 {
				found = append(found, i)
			}
		}
		if len(found) == 0 {
			break
		}
	}
	return found, nil
}
