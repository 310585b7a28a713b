package query

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
)

// JobHistoryCommand defines "yacron2 job history".
func JobHistoryCommand(c *base.Command) base.Action {
	c.Describe("List a job's runs and missed firings", "[options] JOB", `
Lists a job's finished runs on all nodes, oldest first, and its missed firings
with their reasons. The number after a trigger is the attempt, so "retry 2" is
the first retry. The polls of a firing are one row, until its result replaces
them. With -format=json, prints the response of GET /jobs/JOB/runs.`)
	n := c.Flags.Int("n", 10, "List the latest `COUNT` runs and missed firings, 10 by default, and 50 in JSON.")
	c.ClusterFlag()
	c.FormatFlag()
	return withHostFlag(c, nodeFlagUsage, func(ctx context.Context) error {
		if *n < 1 {
			return base.Usagef("-n=%d: must be a number above 0", *n)
		}
		noteIgnoredNode(ctx, c)
		runs, err := fetchRuns(ctx, c, *n)
		if c.Format != base.FormatJSON || c.Flags.Given("n") {
			runs.Runs, runs.Missed = render.Last(runs.Runs, *n), render.Last(runs.Missed, *n)
		}
		return c.Show(runs, err, func() {
			summary := statsText(&runs.Stats)
			if !runs.RecordsFrom.IsZero() {
				summary = lacksRecordsText(runs.RecordsFrom)
			}
			c.Printf("%s: %s\n", render.Plain(c.Job+render.Prefixed(" on ", runs.OnNode)), summary)
			newPollNamer(c).renameRuns(ctx, c.Job, runs.Runs)
			job, _ := c.Client.Job(ctx, c.Job) // only for the zone
			printRuns(c.Env, runs.Runs, view.ZoneFor(&job))
			printMissed(c.Env, runs.Missed, view.ZoneFor(&job))
		})
	})
}

// recentRecords is how many runs, and how many missed firings, GET /jobs/JOB/runs has at most.
const recentRecords = 50

// fetchRuns returns the newest runs and missed firings of the job, at least n of each if there are so many.
func fetchRuns(ctx context.Context, c *base.Command, n int) (api.Runs, error) {
	runs, err := c.ScopedClient().Runs(ctx, c.Job)
	needsOlder := n > recentRecords && max(len(runs.Runs), len(runs.Missed)) >= recentRecords
	switch {
	case err != nil:
		return runs, err
	case needsOlder && runs.OnNode != "":
		err = readRuns(ctx, c, &runs, api.RunQuery{Node: runs.OnNode}, n)
	case needsOlder:
		err = addOlder(ctx, c, &runs, n)
	}
	return runs, cmp.Or(err, checkNodeOfNoRecords(ctx, c, runs.OnNode, len(runs.Runs)+len(runs.Missed)))
}

// addOlder replaces the recent runs and missed firings of the job with up to n of each from the whole history.
func addOlder(ctx context.Context, c *base.Command, recent *api.Runs, n int) error {
	job, _ := c.Client.Job(ctx, c.Job) // the next request reports the error
	q := api.RunQuery{Node: job.Host}
	if c.NodeOnly && job.Host == "" {
		why, err := c.Client.Why(ctx, c.Job, time.Time{})
		if q.Node = why.Node; err != nil {
			return err
		}
	}
	return readRuns(ctx, c, recent, q, n)
}

// readRuns replaces the runs and missed firings of the job with the newest n of each that a query selects.
func readRuns(ctx context.Context, c *base.Command, recent *api.Runs, q api.RunQuery, n int) error {
	all := api.Runs{Name: recent.Name, OnNode: recent.OnNode}
	q.Job, q.Limit = c.Job, min(n, lookup.RunsPerPage)
	for _, q.Status = range [][]string{{api.OutcomeSuccess, api.OutcomeFailure, api.OutcomeCancelled, api.OutcomeLost}, {api.RecordMissed}} {
		records, err := recordsOf(ctx, c.Client, q, n)
		if err != nil {
			return err
		}
		for _, r := range slices.Backward(records) {
			if r.Run != nil {
				all.Runs = append(all.Runs, *r.Run)
			} else if r.Missed != nil {
				all.Missed = append(all.Missed, *r.Missed)
			}
		}
	}
	all.Runs = append(all.Runs, slices.DeleteFunc(recent.Runs, func(r api.Run) bool { return !view.IsPoll(&r) })...)
	all.Stats = all.Sum()
	*recent = all
	return nil
}

// printMissed lists firings that did not run, if there are any.
func printMissed(e base.Env, list []api.Missed, zone view.JobZone) {
	e.PrintSection([]string{"MISSED", "CAUSE", "NODE", "REASON"}, lists.Map(list, func(m api.Missed) []string {
		return []string{zone.Convert(firingsText(m.First, m.Firing, m.Count)), m.Code, m.Node, zone.Convert(m.Reason)}
	}))
}

// printRuns lists finished runs, if there are any.
func printRuns(e base.Env, runs []api.Run, zone view.JobZone) {
	e.PrintSection([]string{"SCHEDULED", "STARTED", "TOOK", "OUTCOME", "EXIT", "CPU", "MEMORY", "TRIGGER", "NODE", "REASON"}, lists.Map(runs, func(r api.Run) []string {
		exit := ""
		if r.ExitCode != nil {
			exit = view.CodeText(*r.ExitCode)
		}
		memory := render.If(r.MaxRSSBytes != 0, fmt.Sprintf("%.1f MB", float64(r.MaxRSSBytes)/1e6))
		return []string{zone.Instant(r.Firing), zone.Instant(r.StartedAt), render.Seconds(r.Duration), r.Outcome, exit, render.Seconds(r.CPUSeconds), memory,
			runTriggerText(&r), r.Node, view.WithErrorLine(zone.Convert(reasonText(&r)), r.ErrorLine)}
	}))
}

// recordsOf returns the newest n records that match q and belong to the job named q.Job. They may have its former name.
func recordsOf(ctx context.Context, client *api.Client, q api.RunQuery, n int) (records []api.RunRecord, err error) {
	for more := true; more && len(records) < n; more = q.Cursor != "" {
		page, err := client.QueryRuns(ctx, q)
		if err != nil {
			return nil, err
		}
		records = append(records, slices.DeleteFunc(page.Runs, func(r api.RunRecord) bool { return lookup.IsOfOtherJob(r, q.Job) })...)
		q.Cursor = page.NextCursor
	}
	return records[:min(len(records), n)], nil
}
