package query

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
)

// AuditCommand defines "yacron2 audit".
func AuditCommand(c *base.Command) base.Action {
	c.Describe("Check that every due firing has exactly one record", base.SelectionUsage, `
Recomputes the firings that were due from the schedules that were in force, and
compares them with the records of all nodes. After its verdict, it lists the
jobs that have firings in any column other than RAN:

  RAN          it was started, whatever the result
  SKIPPED      it was skipped on purpose, or replaced by a newer run
  MISSED       it could not run, and that is recorded with the cause
  UNKNOWN      it is recorded as lost or fenced, and may have run
  UNACCOUNTED  there is no record
  RAN TWICE    an attempt of a Leader firing has several runs

It also lists the periods that it cannot judge, with the reason.

Names, patterns and -label select jobs. In a pattern, * stands for any text.

Exit codes: 0 no findings, 1 a firing is unaccounted for or ran twice, or the
request failed, 2 invalid usage.`)
	c.AddSelection()
	patternFlag(c, "job")
	var from, to time.Time
	periodFilter(c.Flags, &from, &to, c.Now, "Audit from this `TIME` on: a duration such as 7d (ago), a date, or an RFC 3339 timestamp. The default is 30 days before -to.",
		"Audit the firings before this `TIME`; now by default.")
	all := c.Flags.Bool("all", false, "List all jobs, including jobs whose firings all ran exactly once.")
	c.FormatFlag()
	return func(ctx context.Context) error {
		result, err := auditWithProgress(ctx, c, from, to)
		if err == nil && !c.Selection.IsAll() && len(result.Jobs) == 0 {
			c.Warnf("no job with a schedule matches the selection: yacron2 jobs shows all jobs")
		}
		if err := c.Show(&result, base.QueryError(err), func() { printAudit(c.Env, &result, *all || !c.Selection.IsAll()) }); err != nil {
			return err
		}
		return base.FailedIf(slices.ContainsFunc(result.Jobs, func(j api.JobAudit) bool { return j.Unaccounted+j.Twice > 0 }))
	}
}

// auditWithProgress shows the progress in one line of a terminal, and erases the line at the end.
func auditWithProgress(ctx context.Context, c *base.Command, from, to time.Time) (api.Audit, error) {
	const eraseLine = "\r\x1b[K"
	shown := false
	result, err := c.Client.AuditSelection(ctx, c.APISelection(), from, to, func(p api.AuditProgress) {
		if shown = c.Terminal(c.Stderr); shown {
			_, _ = fmt.Fprint(c.Stderr, eraseLine+progressText(p))
		}
	})
	_, _ = fmt.Fprint(c.Stderr, render.If(shown, eraseLine))
	return result, err
}

func progressText(p api.AuditProgress) string {
	if p.Total == 0 {
		return "Auditing: preparing"
	}
	return fmt.Sprintf("Auditing: %d%% of the jobs, %s read", 100*p.Done/p.Total, render.Count(int(p.Records), "record"))
}

func printAudit(e base.Env, a *api.Audit, all bool) {
	e.Printf("%s\n", verdictText(a))
	e.Printf("Firings from %s to %s, according to the records on %s.\n", render.Instant(a.From), render.Instant(a.To), render.Plain(a.Node))
	number := func(n int64) string { return strconv.FormatInt(n, 10) }
	var rows, findings [][]string
	for _, j := range a.Jobs {
		if !all && j.Ran == j.Due && j.Twice == 0 {
			continue
		}
		rows = append(rows, []string{j.Name, number(j.Due), number(j.Ran), causesText(j.Skipped), causesText(j.Missed), number(j.Unknown), number(j.Unaccounted), number(j.Twice)})
		for _, f := range j.Findings {
			findings = append(findings, []string{f.Kind, j.Name + render.Prefixed(" on ", f.Node), firingsText(f.First, f.Last, f.Count), strings.Join(f.Runs, ", ")})
		}
	}
	e.PrintSection([]string{"JOB", "DUE", "RAN", "SKIPPED", "MISSED", "UNKNOWN", "UNACCOUNTED", "RAN TWICE"}, rows)
	e.PrintSection([]string{"NOT JUDGED", "JOB", "REASON"}, notJudgedRows(a))
	e.PrintSection([]string{"FINDING", "JOB", "FIRINGS", "RUNS"}, findings)
	if omitted := len(a.Jobs) - len(rows); omitted > 0 {
		e.Printf("\n-all also lists the counts for %s.\n", render.Count(omitted, "more job"))
	}
}

// verdictText summarizes an audit, including the number of firings that could not be judged.
func verdictText(a *api.Audit) string {
	var due, unaccounted, twice, unjudged int64
	for _, j := range a.Jobs {
		due += j.Due
		unaccounted += j.Unaccounted
		twice += j.Twice
		for _, p := range j.NotJudged {
			if p.Reason != api.AuditPending {
				unjudged += p.Count
			}
		}
	}
	firings := render.Count(int(due), "due firing")
	doubt := render.If(unjudged > 0, render.Count(int(unjudged), "firing")+" without a record cannot be judged, and may not have run.")
	switch {
	case unaccounted+twice > 0:
		return render.Join(" ", fmt.Sprintf("Of %s, %d unaccounted and %d ran twice.", firings, unaccounted, twice), doubt)
	case due == 0:
		return cmp.Or(doubt, "There is no firing to judge.")
	case unjudged > 0:
		return firings + " with a record, and none ran twice. " + doubt
	}
	return firings + ": none is unaccounted, and none ran twice."
}

// causesText lists numbers by cause, such as "2 down, 1 late".
func causesText(causes map[string]int64) string {
	if len(causes) == 0 {
		return "0"
	}
	return strings.Join(lists.Map(slices.Sorted(maps.Keys(causes)), func(cause string) string { return fmt.Sprint(causes[cause], " ", cause) }), ", ")
}

// notJudgedRows returns a row for each period and reason, which many jobs may share.
func notJudgedRows(a *api.Audit) [][]string {
	rows := lists.Map(a.NotJudged, func(p api.AuditPeriod) []string {
		jobs := "all"
		if p.Node != "" {
			jobs = "some on " + p.Node
		}
		return []string{render.Span(p.From, p.To), jobs, p.Reason}
	})
	var order [][2]string
	jobs := make(map[[2]string][]string)
	for _, j := range a.Jobs {
		for _, p := range j.NotJudged {
			key := [2]string{firingsText(p.From, p.To, p.Count), p.Reason}
			if jobs[key] == nil {
				order = append(order, key)
			}
			jobs[key] = append(jobs[key], j.Name+render.Prefixed(" on ", p.Node))
		}
	}
	for _, key := range order {
		rows = append(rows, []string{key[0], render.Names(jobs[key], 3), key[1]})
	}
	return rows
}
