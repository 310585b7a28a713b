package command

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

func auditCommand(c *command) action {
	c.describe("Check that every due firing has exactly one record", "[options]", `
Recomputes the firings that were due from the schedules that were in force, and
compares them with the records of all nodes. It prints for each job:

  RAN          it was started, whatever the result
  SKIPPED      it was not to run, as in a pause, or a newer run replaced it
  MISSED       it could not run, and that is recorded with the cause
  UNKNOWN      it is recorded as lost or fenced, and may have run
  UNACCOUNTED  there is no record
  RAN TWICE    an attempt of a Leader firing has several runs

It also lists the periods that it cannot judge, with the reason.

Exit codes: 0 nothing is unaccounted or ran twice, 1 something is or the request
failed, 2 invalid usage.`)
	job := c.flags.String("job", "", "Audit only the jobs that match this `PATTERN`, such as backup-*.")
	var from, to time.Time
	c.flags.period(&from, &to, c.Now, "Audit from this `TIME` on: a duration ago such as 7d, a date or RFC 3339. The default is 30 days before -to.",
		"Audit the firings before this `TIME`; now by default.")
	c.formatFlag()
	return func(ctx context.Context) error {
		result, err := c.client.Audit(ctx, *job, from, to)
		if err == nil && *job != "" && len(result.Jobs) == 0 {
			return failf("no job with a schedule matches %q", *job).withHint("yacron2 job list shows all jobs")
		}
		if err := c.show(&result, queryError(err, tooOld("to audit")), func() { printAudit(c.Env, &result) }); err != nil {
			return err
		}
		return failedIf(slices.ContainsFunc(result.Jobs, func(j api.JobAudit) bool { return j.Unaccounted+j.Twice > 0 }))
	}
}

func printAudit(e Env, a *api.Audit) {
	e.printf("Firings from %s to %s, by the records on %s.\n", instantText(a.From), instantText(a.To), plain(a.Node))
	number := func(n int64) string { return strconv.FormatInt(n, 10) }
	var sum api.JobAudit
	var rows, findings [][]string
	for _, j := range a.Jobs {
		sum.Due, sum.Unaccounted, sum.Twice = sum.Due+j.Due, sum.Unaccounted+j.Unaccounted, sum.Twice+j.Twice
		rows = append(rows, []string{j.Name, number(j.Due), number(j.Ran), causesText(j.Skipped), causesText(j.Missed), number(j.Unknown), number(j.Unaccounted), number(j.Twice)})
		for _, f := range j.Findings {
			findings = append(findings, []string{f.Kind, j.Name + prefixed(" on ", f.Node), firingsText(f.First, f.Last, f.Count), strings.Join(f.Runs, ", ")})
		}
	}
	e.printSection([]string{"JOB", "DUE", "RAN", "SKIPPED", "MISSED", "UNKNOWN", "UNACCOUNTED", "RAN TWICE"}, rows)
	e.printSection([]string{"NOT JUDGED", "JOB", "REASON"}, notJudgedRows(a))
	e.printSection([]string{"FINDING", "JOB", "FIRINGS", "RUNS"}, findings)
	switch {
	case sum.Unaccounted+sum.Twice > 0:
		e.printf("\nOf %s, %d unaccounted and %d ran twice.\n", count(int(sum.Due), "due firing"), sum.Unaccounted, sum.Twice)
	case sum.Due == 0:
		e.printf("\nThere is no firing to judge.\n")
	default:
		e.printf("\n%s: none is unaccounted, and none ran twice.\n", count(int(sum.Due), "due firing"))
	}
}

// causesText lists numbers by cause, such as "2 down, 1 late".
func causesText(causes map[string]int64) string {
	if len(causes) == 0 {
		return "0"
	}
	return strings.Join(each(slices.Sorted(maps.Keys(causes)), func(cause string) string { return fmt.Sprint(causes[cause], " ", cause) }), ", ")
}

// notJudgedRows returns a row for each period and reason, which many jobs may share.
func notJudgedRows(a *api.Audit) [][]string {
	rows := each(a.NotJudged, func(p api.AuditPeriod) []string { return []string{spanText(p.From, p.To), "all", p.Reason} })
	var order [][2]string
	jobs := make(map[[2]string][]string)
	for _, j := range a.Jobs {
		for _, p := range j.NotJudged {
			key := [2]string{firingsText(p.From, p.To, p.Count), p.Reason}
			if jobs[key] == nil {
				order = append(order, key)
			}
			jobs[key] = append(jobs[key], j.Name+prefixed(" on ", p.Node))
		}
	}
	for _, key := range order {
		rows = append(rows, []string{key[0], namesText(jobs[key], 3), key[1]})
	}
	return rows
}

// namesText lists some names, and says how many are left out.
func namesText(names []string, most int) string {
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}
