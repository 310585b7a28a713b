package query

import (
	"bufio"
	"cmp"
	"context"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/internal/lists"
)

// rowsOnTerminal is the length of the table on a terminal, unless the user has given a period or a count.
const rowsOnTerminal = 50

// RunsCommand defines "yacron2 runs".
func RunsCommand(c *base.Command) base.Action {
	c.Describe("List the runs and missed firings of all jobs", base.SelectionUsage, `
Lists the finished runs and missed firings of all jobs and nodes, newest first.
A run is listed at its start, and a missed firing at its scheduled time. The
table shows only the newest of consecutive polls, and -summary ignores polls.

On a terminal, the table stops after 50 rows unless you give -from, -to or -n.

Names, patterns and -label select jobs. In a pattern, * stands for any text.
-label goes by the labels that the jobs have now.

TIME is a duration ago (2h, 7d), a time of day (02:00), a date (2026-03-29) or
RFC 3339. Without an offset it is in UTC. Words such as yesterday or sat 22:00
are in the time zone of this machine. For example:

  yacron2 runs -failed -from=yesterday
  yacron2 runs -at=02:15
  yacron2 runs 'backup-*' -from=30d -format=csv >backups.csv
  yacron2 runs -summary -from=22:00 -to=06:00`)
	var q api.RunQuery
	c.AddSelection()
	patternFlag(c, "job")
	c.Flags.StringVar(&q.Node, "node", "", "Only records of the node `NAME`.")
	c.Flags.List(&q.Status, "status", "Only records whose status is in this comma-separated `LIST`: success, failure, cancelled, lost, not-yet, skipped or missed.")
	c.Flags.List(&q.Trigger, "trigger", "Only runs whose trigger is in this comma-separated `LIST`: schedule, late, retry, reboot, manual or after.")
	periodFilter(c.Flags, &q.From, &q.To, c.Now, "Only records from this `TIME` on.",
		"Only records before this `TIME`.")
	runningAtFlag(c, &q)
	failed := c.Flags.Bool("failed", false, "Only what has failed, was lost or was missed.")
	summary := c.Flags.Bool("summary", false, "Print one row per job: its runs, failures, and median and longest duration. The longest median comes first.")
	n := c.Flags.Int("n", 0, "Stop after `COUNT` rows. 0 lists all.")
	c.Flags.StringVar(&c.Format, "format", base.FormatTable, "`FORMAT` of the output: table, json or csv.")
	c.AllowsCSV = true
	return func(ctx context.Context) error {
		switch hasPeriod := c.Flags.Given("from") || c.Flags.Given("to"); {
		case *n < 0:
			return base.Usagef("-n=%d: must be a number above 0", *n)
		case c.Flags.Given("at") && (hasPeriod || *summary):
			return base.Usagef("-at cannot be combined with -from, -to or -summary")
		case *failed && len(q.Status) > 0:
			return base.Usagef("-failed and -status are mutually exclusive")
		case *failed:
			q.Status = []string{api.OutcomeFailure, api.OutcomeLost, api.RecordMissed}
		}
		q.Selection = c.APISelection()
		if *summary {
			return printRunSummary(ctx, c, q, *n)
		}
		isUnbounded := !c.Flags.Given("n") && q.From.IsZero() && q.To.IsZero()
		if !isUnbounded || c.Format != base.FormatTable || !c.Terminal(c.Stdout) {
			_, err := printRunPages(ctx, c, q, cmp.Or(*n, math.MaxInt))
			return err
		}
		hasMore, err := printRunPages(ctx, c, q, rowsOnTerminal)
		if hasMore {
			c.Hintf("these are the newest %d rows; for more, add a period such as -from=7d, or -n=0 for all", rowsOnTerminal)
		}
		return err
	}
}

// printRunPages prints up to limit records of a query, and reports whether there are more.
func printRunPages(ctx context.Context, c *base.Command, q api.RunQuery, limit int) (hasMore bool, err error) {
	q.Limit, q.FoldPolls = min(limit, lookup.RunsPerPage), c.Format == base.FormatTable
	out := &runPrinter{Writer: bufio.NewWriterSize(c.Stdout, 64<<10), format: c.Format, layout: newRunsTable(c.Style())}
	polls := newPollNamer(c)
	var page api.RunPage
	for page, err = range runPages(ctx, c, q) {
		if err != nil {
			return false, base.QueryError(err)
		}
		wanted := limit - out.count
		hasMore = page.NextCursor != "" || len(page.Runs) > wanted
		page.Runs = page.Runs[:min(wanted, len(page.Runs))]
		if c.Format == base.FormatTable {
			polls.renameRecords(ctx, page.Runs)
		}
		if err := out.print(page.Runs, !hasMore || len(page.Runs) == wanted); err != nil {
			return false, err
		}
		if out.count == limit {
			break
		}
	}
	if out.count == 0 {
		warnIfNoJobMatches(ctx, c)
	}
	noteCoverage(c.Env, page, hasMore, cmp.Or(q.From, q.EndedFrom), q.To)
	return hasMore, nil
}

// noteCoverage warns about periods for which the printed records may be incomplete. page is the last page printed,
// and hasMore says that older records were not printed.
func noteCoverage(e base.Env, page api.RunPage, hasMore bool, from, to time.Time) {
	older := func(r api.RunRecord) bool { return r.Time.Before(page.CompleteSince.Time) }
	if hasMore && len(page.Runs) > 0 {
		from = page.Runs[len(page.Runs)-1].Time.Time
	} else if (!from.IsZero() || !to.IsZero() || slices.ContainsFunc(page.Runs, older)) && page.CompleteSince.After(from) {
		e.Hintf("records before %s may have been pruned, or were never kept", render.Instant(page.CompleteSince))
	}
	for _, gap := range page.Gaps {
		if gap.To.After(from) {
			e.Warnf("records%s may be missing from %s", render.Prefixed(" of node ", gap.Node), render.Span(gap.From, gap.To))
		}
	}
	if page.CatchingUp {
		e.Warnf("this node is still copying older records from the other nodes")
	}
}

// runPrinter prints records page by page, so that its memory does not depend on their number.
type runPrinter struct {
	*bufio.Writer
	format string
	count  int // of the records so far
	layout *base.Table
}

func newRunsTable(s base.Style) *base.Table {
	header := []string{"TIME", "JOB", "STATUS", "TOOK", "TRIGGER", "NODE", "RUN", "REASON"}
	return base.NewTable(s, header, 0, 0, 11, 6, 8) // so that later pages seldom need more room
}

func (p *runPrinter) print(records []api.RunRecord, last bool) (err error) {
	switch p.format {
	case base.FormatJSON:
		err = p.json(records, last)
	case base.FormatCSV:
		err = p.csv(records)
	default:
		p.table(records)
	}
	p.count += len(records)
	return cmp.Or(err, p.Flush()) // it returns the errors of all writes
}

// json prints an array with one record per line.
func (p *runPrinter) json(records []api.RunRecord, last bool) error {
	for i, r := range records {
		data, err := json.Marshal(r)
		if err != nil {
			return err
		}
		_, _ = p.WriteString(cmp.Or(render.If(p.count+i > 0, ",\n  "), "[\n  ") + string(render.ASCIIControls(data)))
	}
	_, err := p.WriteString(render.If(last, cmp.Or(render.If(p.count+len(records) > 0, "\n]\n"), "[]\n")))
	return err
}

func (p *runPrinter) table(records []api.RunRecord) {
	if p.count == 0 && len(records) == 0 {
		_, _ = p.WriteString("no runs\n")
		return
	}
	p.layout.Print(p, lists.Map(records, p.cells))
}

func (p *runPrinter) cells(r api.RunRecord) []string {
	if m := r.Missed; m != nil {
		several := render.If(m.Count > 0, fmt.Sprintf(" (%s firings since %s)", cmp.Or(render.If(m.Count > 1, fmt.Sprint(m.Count)), "all"), render.Instant(m.First)))
		return []string{render.Instant(r.Time), r.Job, r.Status, "", "", m.Node, "", render.Join(": ", m.Code, m.Reason) + several}
	}
	run := runOf(r)
	return []string{
		render.Instant(r.Time), r.Job, view.ExitText(r.Status, run.ExitCode), render.Seconds(run.Duration), runTriggerText(run), run.Node,
		p.layout.Style.RunID(run.ID), explainedReasonText(run),
	}
}

func (p *runPrinter) csv(records []api.RunRecord) error {
	out := csv.NewWriter(p.Writer) // out.Error returns the errors of all writes
	if p.count == 0 {
		_ = out.Write(strings.Fields("time job status node firing finished duration exit_code trigger attempt run_id by missed_code missed_count reason"))
	}
	noMiss := new(api.Missed)
	for _, r := range records {
		run, m := runOf(r), cmp.Or(r.Missed, noMiss)
		var exit string
		if run.ExitCode != nil {
			exit = strconv.Itoa(*run.ExitCode)
		}
		_ = out.Write([]string{
			r.Time.String(), csvText(r.Job), csvText(r.Status), csvText(run.Node + m.Node), run.Firing.String() + m.Firing.String(), run.FinishedAt.String(),
			csvSeconds(run.Duration), exit, csvText(run.Trigger), render.If(run.Attempt > 0, strconv.Itoa(run.Attempt)), csvText(run.ID), csvText(run.By),
			csvText(m.Code), render.If(r.Missed != nil, strconv.FormatInt(max(1, m.Count), 10)),
			csvText(render.Join("; ", m.Reason, reasonText(run))),
		})
	}
	out.Flush()
	return out.Error()
}

// csvSeconds returns a duration with milliseconds, or "" for nil.
func csvSeconds(seconds *float64) string {
	if seconds == nil {
		return ""
	}
	return strconv.FormatFloat(*seconds, 'f', 3, 64)
}

// formulaStart finds where a spreadsheet may begin a formula. In many locales, a semicolon begins a new cell.
var formulaStart = lazyregexp.New(`(^|;)([\pZ"]*[-+=@－＋＝＠])`)

// csvText returns text in one line, with an apostrophe before anything that a spreadsheet would evaluate.
func csvText(text string) string {
	text = render.Plain(text)
	first, _ := utf8.DecodeRuneInString(text)
	if text == "" || (unicode.IsLetter(first) || unicode.IsDigit(first)) && !strings.Contains(text, ";") {
		return text // Nearly all cells take this shortcut.
	}
	return formulaStart().ReplaceAllString(text, "$1'$2")
}
