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

// repairing holds the options and the plan of one repair. The agent carries out the plan.
type repairing struct {
	*base.Command
	query                        api.RepairQuery
	dismiss, dryRun, autoApprove bool
	detach, follow, stop         bool
	note                         string

	RepairReport
}

// RepairReport is the output of -format=json.
type RepairReport struct {
	Plan    api.RepairPlan `json:"plan"`
	Results []RepairResult `json:"results,omitempty"`
	Order   *api.Order     `json:"order,omitempty"` // only with -detach
}

// RepairResult says what has become of one planned firing, or of one dismissal. See api.OrderResult.
type RepairResult struct {
	Job    string      `json:"job"`
	Host   string      `json:"host,omitempty"`
	Firing api.Instant `json:"firing"`
	Result string      `json:"result"`
	Reason string      `json:"reason,omitempty"`
}

// RepairCommand defines "yacron2 repair".
func RepairCommand(c *base.Command) base.Action {
	c.Describe("Run again what has failed or was missed", base.SelectionUsage, `
Finds the firings and rounds that have failed or were missed, shows a plan, and
asks before it runs them. Without -from, it covers the problems that status
shows. Each firing gets its own date and values. Work that has succeeded is never
repeated, and work that may have been done needs -lost.

The agent does the work, and continues if the terminal is closed or the agent
restarts. Ctrl-C ends the repair. -follow shows the repairs and backfills in
progress, and -stop ends them for the selected jobs.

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
	c.Flags.BoolVar(&r.detach, "detach", false, detachHelp)
	c.Flags.BoolVar(&r.follow, "follow", false, "Show the repairs and backfills in progress until they end. Ctrl-C does not end them.")
	c.Flags.BoolVar(&r.stop, "stop", false, "End the repairs and backfills in progress. The runs that have started continue.")
	c.Flags.AutoApprove(&r.autoApprove, "Do not ask for confirmation.")
	c.FormatFlag()
	return func(ctx context.Context) error {
		plans := slices.ContainsFunc([]string{"from", "to", "node", "lost", "paused", "latest", "dismiss", "note", "dry-run", "detach"}, c.Flags.Given)
		switch {
		case r.follow && r.stop, (r.follow || r.stop) && plans:
			return base.Usagef("-follow and -stop take only a selection of jobs")
		case r.detach && r.dismiss:
			return base.Usagef("-detach cannot be combined with -dismiss")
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
	stdout := r.Stdout
	if r.Format == base.FormatJSON { // The plan and the progress are for the person who answers the question.
		r.Stdout = r.Stderr
	}
	var result any
	switch {
	case r.follow:
		result, err = forEachOrder(ctx, r.Command, followListed)
	case r.stop:
		result, err = forEachOrder(ctx, r.Command, stopListed)
	default:
		result, err = r.planAndCarryOut(ctx)
	}
	if r.Stdout = stdout; r.Format == base.FormatJSON && result != nil {
		return errors.Join(r.JSON(result, "  "), err)
	}
	return err
}

// planAndCarryOut returns the RepairReport, or nil if there is no plan.
func (r *repairing) planAndCarryOut(ctx context.Context) (report any, err error) {
	if r.Plan, err = r.Client.RepairPlan(ctx, r.query); err != nil {
		return nil, base.IfNotFound(err, r.Explain(err).WithHint("yacron2 members lists the nodes"))
	}
	r.printPlan()
	if !r.dryRun {
		err = r.carryOut(ctx)
	}
	return r.RepairReport, err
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
		rows[i] = []string{jobOnHost(w.Job, w.Host), fmt.Sprint(w.Count, render.If(w.More, "+")), render.Instant(w.First), action}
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

// repairAll orders the repair of the planned firings.
func (r *repairing) repairAll(ctx context.Context) error {
	request := api.OrderRequest{Kind: api.OrderRepair, Work: r.Plan.OrderWork(), Lost: r.query.Lost, Paused: r.query.Paused}
	if r.query.Latest {
		for _, d := range r.Plan.Dismissals {
			d.Note = cmp.Or(r.note, "a later firing was repaired with -latest")
			request.Dismissals = append(request.Dismissals, d)
		}
	}
	order, err := submitOrder(ctx, r.Command, request, r.detach)
	if r.detach && err == nil {
		r.Order = &order
		return nil
	}
	results := slices.Concat(byJob(order.Results)...)
	for _, isDismissal := range []bool{false, true} {
		for _, result := range results {
			if result.IsDismissal == isDismissal && (!isDismissal || result.Result != api.ResultNotTried) {
				r.addResult(&result)
			}
		}
	}
	return concludeOrder(r.Command, &order, err)
}

// dismissAll stores the dismissals of the plan, and continues after a refusal.
func (r *repairing) dismissAll(ctx context.Context) error {
	code := base.ExitOK
	for _, d := range r.Plan.Dismissals {
		d.Note, r.Job = r.note, d.Job
		result := api.OrderResult{Job: d.Job, Host: d.Host, Firing: d.Last, Result: api.ResultDismissed}
		if err := r.Client.Dismiss(ctx, d); err != nil {
			code, result.Result, result.Reason = r.Report(err), api.ResultLeft, r.Explain(err).Text
		} else {
			printDismissal(r.Command, &result, "failures")
		}
		r.addResult(&result)
	}
	if code != base.ExitOK {
		return base.ExitCode(code)
	}
	return nil
}

func (r *repairing) addResult(result *api.OrderResult) {
	r.Results = append(r.Results, RepairResult{result.Job, result.Host, result.Firing, result.Result, result.Reason})
}
