package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timetext"
)

// repairing holds the options and the plan of one repair. repair_run.go carries out the plan.
type repairing struct {
	*command
	query                        api.RepairQuery
	dismiss, dryRun, autoApprove bool
	note                         string

	repairReport
}

// repairReport is the output of -format=json.
type repairReport struct {
	Plan    api.RepairPlan `json:"plan"`
	Results []repairResult `json:"results,omitempty"`
}

func repairCommand(c *command) action {
	c.describe("Run again what has failed or was missed", selectionUsage, `
Finds the firings and rounds that have failed or were missed, shows a plan, and
asks before it runs them. Without -from, it covers the problems that status
shows. Each firing gets its own date and values. Work that has succeeded is never
repeated, and work that may have been done needs -lost.

-dismiss records instead that nobody will repair these firings, or these manual
runs. Their problems end, and the next failure is reported as usual.

The manual's page "Repair an outage" has the rules.

Exit codes:
  0    all planned firings have succeeded, or with -dry-run; the plan may have
       left out paused or disabled jobs, and cancelled or manual runs
  1    a firing has not succeeded, needs -lost, a decision or a different host,
       or lacks records; or the plan was not confirmed
  2    invalid usage
  130  interrupted; the runs that have started continue`)
	r := &repairing{command: c}
	c.addSelection()
	from := pastBound(c, "from", "Repair the firings from this `TIME` or date on. 3d means three days ago."+dateHelp)
	to := pastBound(c, "to", "The `TIME` or date of the last firing to repair. Now by default.")
	c.flags.StringVar(&r.query.Node, "node", "", "Repair only the EveryNode and Local jobs of this `NODE`.")
	c.flags.BoolVar(&r.query.Lost, "lost", false, "Also repeat work that may have been done, such as lost runs. Check that first.")
	c.flags.BoolVar(&r.query.Paused, "paused", false, "Also run the firings that a pause has skipped. Without -from, that is each job's last pause.")
	c.flags.BoolVar(&r.query.Latest, "latest", false, "Run only the newest firing of each job, and dismiss the earlier ones once it has succeeded.")
	c.flags.BoolVar(&r.dismiss, "dismiss", false, "Record that nobody will repair the failures, instead of running anything.")
	c.flags.StringVar(&r.note, "note", "", "The `TEXT` that says why, for -dismiss or -latest.")
	c.flags.BoolVar(&r.dryRun, "dry-run", false, "Only show the plan.")
	c.flags.autoApprove(&r.autoApprove, "Do not ask for confirmation.")
	c.formatFlag()
	return func(ctx context.Context) error {
		switch {
		case from.IsZero() && !to.IsZero():
			return usagef("-to needs -from")
		case !to.IsZero() && to.Last(time.UTC).Before(from.First(time.UTC)):
			return usagef("-from is after -to")
		case r.dismiss && r.query.Latest:
			return usagef("-latest cannot be combined with -dismiss")
		case r.note != "" && !r.dismiss && !r.query.Latest:
			return usagef("-note needs -dismiss or -latest")
		case r.note == "" && r.dismiss && !r.dryRun:
			return usagef("-dismiss needs a -note that says why")
		}
		r.query.Selection, r.query.From, r.query.To = c.apiSelection(), from.String(), to.String()
		return r.execute(ctx)
	}
}

// pastBound adds an option for a bound that also accepts the forms of timetext.ParseTime, such as 3d.
func pastBound(c *command, name, usage string) *timetext.Bound {
	b := new(timetext.Bound)
	c.flags.Func(name, usage, func(value string) (err error) {
		b.Time, err = timetext.ParseTime(value, c.Now().UTC())
		b.IsDate = isDate(value)
		return err
	})
	return b
}

func (r *repairing) execute(ctx context.Context) (err error) {
	if !r.selection.IsAll() {
		if err := r.checkSelection(ctx, nil, nil); err != nil {
			return err
		}
	}
	if r.Plan, err = r.client.RepairPlan(ctx, r.query); err != nil {
		return ifNotFound(err, r.explain(err).withHint("yacron2 members lists the nodes"))
	}
	stdout := r.Stdout
	if r.format == formatJSON { // The plan and the progress are for the person who answers the question.
		r.Stdout = r.Stderr
	}
	r.printPlan()
	if !r.dryRun {
		err = r.carryOut(ctx)
	}
	if r.Stdout = stdout; r.format == formatJSON {
		return errors.Join(r.json(r.repairReport, "  "), err)
	}
	return err
}

// covers reports whether the command acts on some work of the plan.
func (r *repairing) covers(w *api.RepairWork) bool {
	if r.dismiss {
		return w.Dismissible
	}
	return w.State == api.RepairReady || w.State == api.RepairRepeating
}

func (r *repairing) printPlan() {
	rows := make([][]string, len(r.Plan.Work))
	for i, w := range r.Plan.Work {
		action := w.Action
		if r.dismiss && w.Dismissible {
			action = "dismiss"
		} else if r.dismiss {
			action = "not dismissed: " + w.Reason
		}
		rows[i] = []string{w.Job + prefixed(" on ", w.Host), fmt.Sprint(w.Count, textIf(w.More, "+")), instantText(w.First), action}
	}
	none := "Nothing is left to repair in that period."
	switch {
	case r.query.From == "":
		none = "No job has an open failure or missed firing. -from finds earlier ones."
	case r.Plan.Dismissed:
		none = "Nothing is left to repair in that period, apart from what was dismissed."
	}
	r.printTable([]string{"JOB", "FIRINGS", "FIRST", "ACTION"}, rows, none)
	for _, gap := range r.Plan.Gaps {
		r.warnf("failures from %s to %s may be missing: %s", instantText(gap.From), instantText(gap.To), gap.Reason)
	}
	for _, note := range r.Plan.Notes {
		r.warnf("%s", note)
	}
	if !r.dismiss && !r.query.Latest && r.Plan.RunsJobRepeatedly() {
		r.hintf("if a job needs only its newest firing, -latest runs that one and dismisses the others")
	}
}

// carryOut asks for confirmation, and then repairs or dismisses what the plan lists.
func (r *repairing) carryOut(ctx context.Context) error {
	planned, hasMore := 0, false
	for i := range r.Plan.Work {
		if w := &r.Plan.Work[i]; r.covers(w) {
			planned, hasMore = planned+w.Count, hasMore || w.More
		}
	}
	verb, act := "Repair", r.repairAll
	if r.dismiss {
		verb, act = "Dismiss", r.dismissAll
	}
	var err error
	if planned > 0 {
		question := verb + " " + textIf(hasMore && r.dismiss, "more than ") + count(planned, "firing") + "?"
		if !r.autoApprove && !r.isApproved(question, strings.ToLower(verb)) {
			return failf("nothing was changed")
		}
		err = act(ctx)
	}
	if r.query.Latest && ctx.Err() == nil {
		err = cmp.Or(r.dismissEarlier(ctx), err)
	}
	if hasMore && !r.dismiss && err == nil {
		err = failf("the plan did not have room for all firings").withHint("the same command repairs the next ones")
	}
	if left := r.needsAttention(); err == nil && (left > 0 || len(r.Plan.Gaps) > 0) {
		if left > 0 {
			r.printf("Left undone: %s. The plan says why.\n", count(left, "firing"))
		}
		return exitCode(exitFailed)
	}
	if err == nil && planned == 0 && len(r.Plan.Work) > 0 {
		r.printf("Nothing was changed. The plan says why.\n")
	}
	return err
}

// needsAttention counts the firings that the command leaves alone although someone must see to them.
func (r *repairing) needsAttention() (firings int) {
	states := []string{api.RepairNeedsLost, api.RepairNeedsHost, api.RepairNeedsUser, api.RepairNeedsAccess, api.RepairNoRecords, api.RepairUnscheduled}
	for i := range r.Plan.Work {
		if w := &r.Plan.Work[i]; !r.covers(w) && slices.Contains(states, w.State) {
			firings += w.Count
		}
	}
	return firings
}

// dismissEarlier implements the second half of -latest, for the jobs whose newest firing has been repaired.
func (r *repairing) dismissEarlier(ctx context.Context) error {
	isRepaired := func(d api.Dismissal) bool {
		return slices.ContainsFunc(r.Results, func(f repairResult) bool { return f.Job == d.Job && f.Host == d.Host && f.Result == resultRepaired })
	}
	dismissals := slices.DeleteFunc(slices.Clone(r.Plan.Dismissals), func(d api.Dismissal) bool { return !isRepaired(d) })
	return r.storeDismissals(ctx, dismissals, cmp.Or(r.note, "a later firing was repaired with -latest"), "earlier firings")
}

func (r *repairing) dismissAll(ctx context.Context) error {
	return r.storeDismissals(ctx, r.Plan.Dismissals, r.note, "failures")
}

// storeDismissals stores some dismissals of the plan, and continues after a refusal. what says what they cover.
func (r *repairing) storeDismissals(ctx context.Context, dismissals []api.Dismissal, note, what string) error {
	code := exitOK
	for _, d := range dismissals {
		d.Note, r.job = note, d.Job
		result := repairResult{Job: d.Job, Host: d.Host, Firing: d.Last, Result: resultDismissed}
		if err := r.client.Dismiss(ctx, d); err != nil {
			code, result.Result, result.Reason = r.report(err), resultLeft, r.explain(err).text
		} else {
			r.printf("Dismissed the %s of %s.\n", what, plain(d.Job+prefixed(" on ", d.Host)))
		}
		r.Results = append(r.Results, result)
	}
	if code != exitOK {
		return exitCode(code)
	}
	return nil
}
