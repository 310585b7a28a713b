package query

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/internal/timetext"
)

// This file has the option -at of runs.

// runningAtFlag adds the option. Tables show whole seconds, so the option stands for the whole second that it names.
func runningAtFlag(c *base.Command, q *api.RunQuery) {
	c.Flags.Func("at", "Only the runs that were in progress at this `TIME`, including those that have not ended yet.", func(value string) error {
		at, err := timetext.ParseTime(value, c.Now().UTC())
		switch {
		case err != nil:
			return err
		case base.IsDate(value):
			return errors.New("the time of day is missing")
		case at.After(c.Now().Add(lookup.ClockMargin)):
			return errors.New("that time is in the future")
		}
		q.EndedFrom = at.Truncate(time.Second)
		q.To = q.EndedFrom.Add(time.Second)
		return nil
	})
}

// runPages yields the pages of a query. With -at, there is only one page.
func runPages(ctx context.Context, c *base.Command, q api.RunQuery) iter.Seq2[api.RunPage, error] {
	if q.EndedFrom.IsZero() {
		return c.Client.RunPages(ctx, q)
	}
	return func(yield func(api.RunPage, error) bool) { yield(runsAt(ctx, c, q)) }
}

// runsAt returns the runs for -at. It asks for the runs in progress first, so that it also finds a run that ends meanwhile.
func runsAt(ctx context.Context, c *base.Command, q api.RunQuery) (all api.RunPage, err error) {
	records, err := runsInProgress(ctx, c, q)
	if err != nil {
		return all, err
	}
	q.Limit = lookup.RunsPerPage
	for all, err = range c.Client.RunPages(ctx, q) {
		if err != nil {
			return all, err
		}
		for _, r := range all.Runs {
			if r.Run == nil || r.Run.StartedAt.IsZero() || r.Run.FinishedAt.Before(q.EndedFrom) { // An agent of 0.12 ignores EndedFrom.
				continue
			}
			records[r.Run.ID] = r
		}
	}
	all.Runs = slices.SortedFunc(maps.Values(records), func(a, b api.RunRecord) int {
		return cmp.Or(b.Time.Compare(a.Time.Time), strings.Compare(a.Job, b.Job))
	})
	return all, nil
}

// runsInProgress returns the runs that a query selects and that have not ended, by their IDs.
func runsInProgress(ctx context.Context, c *base.Command, q api.RunQuery) (map[string]api.RunRecord, error) {
	records := map[string]api.RunRecord{}
	if len(q.Status) > 0 { // Their outcome is not known yet.
		return records, nil
	}
	triggers := strings.Split(strings.Join(q.Trigger, ","), ",")
	consider := func(job string, run api.RunningRun) {
		onNode := q.Node == "" || q.Node == run.Node
		hasTrigger := len(q.Trigger) == 0 || slices.Contains(triggers, run.Trigger)
		if onNode && hasTrigger && run.StartedAt.Before(q.To) {
			records[run.ID] = api.RunRecord{Job: job, Status: api.RecordRunning, Time: run.StartedAt, Running: &run}
		}
	}
	jobs, err := c.Client.AllNodes().QueryJobs(ctx, api.JobQuery{Brief: true})
	if err != nil {
		return nil, err
	}
	for _, job := range jobs {
		for _, run := range job.RunningOn {
			if c.Selects(job) {
				consider(job.Name, run)
			}
		}
	}
	removed, err := c.Client.RemovedRuns(ctx)
	for _, run := range removed {
		if c.SelectsRemoved(run) {
			consider(run.Job, run.RunningRun)
		}
	}
	return records, err
}

// runOf returns what a record says about its run. The result is empty for a missed firing.
func runOf(r api.RunRecord) *api.Run {
	if run := r.Running; run != nil {
		return &api.Run{ID: run.ID, Node: run.Node, StartedAt: run.StartedAt, Firing: run.Firing, Trigger: run.Trigger, Attempt: run.Attempt, By: run.By}
	}
	return cmp.Or(r.Run, new(api.Run))
}
