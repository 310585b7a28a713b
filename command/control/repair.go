package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/timetext"
)

// repairing holds the options and the plan of one repair. repair_run.go carries out the plan.
type repairing struct {
	*base.Command
	query                        api.RepairQuery
	dismiss, dryRun, autoApprove bool
	note                         string

	RepairReport
}

// RepairReport is the output of -format=json.
type RepairReport struct {
	Plan    api.RepairPlan `json:"plan"`
	Results []RepairResult `json:"results,omitempty"`
}

// RepairCommand defines "yacron2 repair".
func RepairCommand(c *base.Command) base.Action {
	c.Describe("Run again what has failed or was missed", base.SelectionUsage, `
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
	r := &repairing{Command: c}
	c.AddSelection()
	from := pastBound(c, "from", "Repair the firings from this `TIME` or date on. 3d means three days ago."+lookup.DateHelp)
	to := pastBound(c, "to", "The `TIME` or date of the last firing to repair. Now by default.")
	c.Flags.StringVar(&r.query.Node, "node", "", "Repair only the EveryNode and Local jobs of this `NODE`.")
	c.Flags.BoolVar(&r.query.Lost, "lost", false, "Also repeat work that may have been done, such as lost runs. Check that first.")
	c.Flags.BoolVar(&r.query.Paused, "paused", false, "Also run the firings that a pause has skipped. Without -from, that is each job's last pause.")
	c.Flags.BoolVar(&r.query.Latest, "latest", false, "Run only the newest firing of each job, and dismiss the earlier ones once it has succeeded.")
	c.Flags.BoolVar(&r.dismiss, "dismiss", false, "Record that nobody will repair the failures, instead of running anything.")
	c.Flags.StringVar(&r.note, "note", "", "The `TEXT` that says why, for -dismiss or -latest.")
	c.Flags.BoolVar(&r.dryRun, "dry-run", false, "Only show the plan.")
	c.Flags.AutoApprove(&r.autoApprove, "Do not ask for confirmation.")
	c.FormatFlag()
	return func(ctx context.Context) error {
		switch {
		case from.IsZero() && !to.IsZero():
			return base.Usagef("-to needs -from")
		case !to.IsZero() && to.Last(time.UTC).Before(from.First(time.UTC)):
			return base.Usagef("-from is after -to")
		case r.dismiss && r.query.Latest:
			return base.Usagef("-latest cannot be combined with -dismiss")
		case r.note != "" && !r.dismiss && !r.query.Latest:
			return base.Usagef("-note needs -dismiss or -latest")
		case r.note == "" && r.dismiss && !r.dryRun:
			return base.Usagef("-dismiss needs a -note that says why")
		}
		r.query.Selection, r.query.From, r.query.To = c.APISelection(), from.String(), to.String()
		return r.execute(ctx)
	}
}

// pastBound adds an option for a bound that also accepts the forms of timetext.ParseTime, such as 3d.
func pastBound(c *base.Command, name, usage string) *timetext.Bound {
	b := new(timetext.Bound)
	c.Flags.Func(name, usage, func(value string) (err error) {
		b.Time, err = timetext.ParseTime(value, c.Now().UTC())
		b.IsDate = base.IsDate(value)
		return err
	})
	return b
}

func (r *repairing) execute(ctx context.Context) (err error) {
	if !r.Selection.IsAll() {
		if err := r.CheckSelection(ctx, nil, nil); err != nil {
			return err
		}
	}
	if r.Plan, err = r.Client.RepairPlan(ctx, r.query); err != nil {
		return base.IfNotFound(err, r.Explain(err).WithHint("yacron2 members lists the nodes"))
	}
	stdout := r.Stdout
	if r.Format == base.FormatJSON { // The plan and the progress are for the person who answers the question.
		r.Stdout = r.Stderr
	}
	r.printPlan()
	if !r.dryRun {
		err = r.carryOut(ctx)
	}
	if r.Stdout = stdout; r.Format == base.FormatJSON {
		return errors.Join(r.JSON(r.RepairReport, "  "), err)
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
		rows[i] = []string{w.Job + render.Prefixed(" on ", w.Host), fmt.Sprint(w.Count, render.If(w.More, "+")), render.Instant(w.First), action}
	}
	none := "Nothing is left to repair in that period."
	switch {
	case r.query.From == "":
		none = "No job has an open failure or missed firing. -from finds earlier ones."
	case r.Plan.Dismissed:
		none = "Nothing is left to repair in that period, apart from what was dismissed."
	}
	r.PrintTable([]string{"JOB", "FIRINGS", "FIRST", "ACTION"}, rows, none)
	for _, gap := range r.Plan.Gaps {
		r.Warnf("failures from %s to %s may be missing: %s", render.Instant(gap.From), render.Instant(gap.To), gap.Reason)
	}
	for _, note := range r.Plan.Notes {
		r.Warnf("%s", note)
	}
	if !r.dismiss && !r.query.Latest && r.Plan.RunsJobRepeatedly() {
		r.Hintf("if a job needs only its newest firing, -latest runs that one and dismisses the others")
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
		question := verb + " " + render.If(hasMore && r.dismiss, "more than ") + render.Count(planned, "firing") + "?"
		if !r.autoApprove && !r.IsApproved(question, strings.ToLower(verb)) {
			return base.Failf("nothing was changed")
		}
		err = act(ctx)
	}
	if r.query.Latest && ctx.Err() == nil {
		err = cmp.Or(r.dismissEarlier(ctx), err)
	}
	if hasMore && !r.dismiss && err == nil {
		err = base.Failf("the plan did not have room for all firings").WithHint("the same command repairs the next ones")
	}
	if left := r.needsAttention(); err == nil && (left > 0 || len(r.Plan.Gaps) > 0) {
		if left > 0 {
			r.Printf("Left undone: %s. The plan says why.\n", render.Count(left, "firing"))
		}
		return base.ExitCode(base.ExitFailed)
	}
	if err == nil && planned == 0 && len(r.Plan.Work) > 0 {
		r.Printf("Nothing was changed. The plan says why.\n")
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
		return slices.ContainsFunc(r.Results, func(f RepairResult) bool { return f.Job == d.Job && f.Host == d.Host && f.Result == resultRepaired })
	}
	dismissals := slices.DeleteFunc(slices.Clone(r.Plan.Dismissals), func(d api.Dismissal) bool { return !isRepaired(d) })
	return r.storeDismissals(ctx, dismissals, cmp.Or(r.note, "a later firing was repaired with -latest"), "earlier firings")
}

func (r *repairing) dismissAll(ctx context.Context) error {
	return r.storeDismissals(ctx, r.Plan.Dismissals, r.note, "failures")
}

// storeDismissals stores some dismissals of the plan, and continues after a refusal. what says what they cover.
func (r *repairing) storeDismissals(ctx context.Context, dismissals []api.Dismissal, note, what string) error {
	code := base.ExitOK
	for _, d := range dismissals {
		d.Note, r.Job = note, d.Job
		result := RepairResult{Job: d.Job, Host: d.Host, Firing: d.Last, Result: resultDismissed}
		if err := r.Client.Dismiss(ctx, d); err != nil {
			code, result.Result, result.Reason = r.Report(err), resultLeft, r.Explain(err).Text
		} else {
			r.Printf("Dismissed the %s of %s.\n", what, render.Plain(d.Job+render.Prefixed(" on ", d.Host)))
		}
		r.Results = append(r.Results, result)
	}
	if code != base.ExitOK {
		return base.ExitCode(code)
	}
	return nil
}
