package query

import (
	"context"
	"encoding/csv"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
)

// printRunSummary prints one row for each job of a query, the slowest first. limit is 0 for all jobs.
func printRunSummary(ctx context.Context, c *base.Command, q api.RunQuery, limit int) error {
	answer, err := c.Client.RunTotals(ctx, q, api.TotalsByJob)
	if err != nil {
		return base.QueryError(err)
	}
	totals := answer.Totals
	if limit > 0 {
		totals = totals[:min(limit, len(totals))]
	}
	switch c.Format {
	case base.FormatJSON:
		err = c.JSON(totals, "  ")
	case base.FormatCSV:
		header := strings.Fields("job runs success failure cancelled lost missed median_duration max_duration")
		err = csv.NewWriter(c.Stdout).WriteAll(append([][]string{header}, lists.Map(totals, totalFields)...))
	default:
		c.PrintTable([]string{"JOB", "RUNS", "FAILED", "LOST", "MISSED", "MEDIAN", "LONGEST"}, lists.Map(totals, totalCells), "no runs")
	}
	if len(totals) == 0 {
		warnIfNoJobMatches(ctx, c)
	}
	if len(answer.Omitted) > 0 {
		c.Hintf("the totals exclude the runs of %s as a Local job; add -node NAME to count them", render.Plain(render.Names(answer.Omitted, render.ListedItems)))
	}
	coverage := api.RunPage{CompleteSince: answer.CompleteSince, Gaps: answer.Gaps, CatchingUp: answer.CatchingUp}
	noteCoverage(c.Env, coverage, false, q.From, q.To)
	return err
}

func totalCells(t api.RunTotal) []string {
	return []string{
		t.Name, decimal(t.Runs), decimal(t.Failure), decimal(t.Lost), decimal(t.Missed),
		render.Seconds(t.MedianDuration), render.Seconds(t.MaxDuration),
	}
}

func totalFields(t api.RunTotal) []string {
	return []string{
		csvText(t.Name), decimal(t.Runs), decimal(t.Success), decimal(t.Failure), decimal(t.Cancelled), decimal(t.Lost), decimal(t.Missed),
		csvSeconds(t.MedianDuration), csvSeconds(t.MaxDuration),
	}
}

func decimal(n int64) string { return strconv.FormatInt(n, 10) }
