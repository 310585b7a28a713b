package query

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/shell"
	"github.com/yacron2/yacron2/scheduler"
)

// shownLines is how many lines of a failed run's output why prints.
const shownLines = 10

func (x *explanation) print(e base.Env, isVerbose bool) {
	e.Printf("%s\n", x.headline(e.Style()))
	if len(x.output) > shownLines {
		logs := shell.Command("logs", x.Name, "-run", e.Style().RunID(x.failedRun().ID))
		e.Printf("%s… For all lines: %s\n", base.CauseIndent, render.Plain(e.Addressed(logs)))
	}
	for _, line := range render.Last(x.output, shownLines) {
		e.Printf("%s%s\n", base.CauseIndent, render.EscapeControls(line))
	}
	if rows := slices.DeleteFunc(x.rows(e), func(row [2]string) bool { return row[1] == "" }); len(rows) > 0 {
		e.Printf("\n")
		render.Pairs(e.Stdout, rows)
	}
	if isVerbose || x.isUnmerged {
		x.printRecords(e)
	} else {
		x.printOthers(e)
	}
	if next := x.nextCommand(); next != "" {
		e.Printf("\n%s\n", render.Plain(e.Addressed(next)))
	}
}

// on returns " on NODE" for use in a sentence, or "" if the agent is not in a cluster.
func (x *explanation) on(node string) string {
	return render.If(!x.isAlone, render.Prefixed(" on ", node))
}

// resultVerbs follow the name of the job. The other results follow "was".
var resultVerbs = map[string]string{
	api.OutcomeSuccess: "succeeded", api.OutcomeFailure: "failed", api.OutcomeNotYet: "is polling",
	api.RecordRunning: "is running", "pending": "is pending", api.ResultNoRecord: "has no record yet",
}

// headline says in one sentence what has happened.
func (x *explanation) headline(s base.Style) string {
	r := x.lead
	if r == nil {
		return render.Plain(x.Name + ": " + x.zone.Convert(x.absenceText()))
	}
	verb := s.Paint(base.StateColours[r.Result], render.Plain(cmp.Or(resultVerbs[r.Result], "was "+r.Result)))
	separator := ": "
	if run := endedRun(r); r.Result == api.OutcomeSuccess && run != nil && run.CleanupFailure != "" {
		separator = ", but "
	}
	return render.Plain(x.Name) + " " + verb + render.Plain(x.on(r.Node)+codeRemark(r)+render.Prefixed(separator, x.reasonOf(r)))
}

func codeRemark(r *api.FiringResult) string { return render.If(r.Code != "", " ("+r.Code+")") }

// absenceText explains why there is no result.
func (x *explanation) absenceText() string {
	at, start := x.firing, x.firing.Add(time.Duration(x.Delay)*time.Second)
	firing := render.Instant(api.At(at))
	switch {
	case x.isUnmerged && len(x.Decisions)+len(x.Missed)+len(x.Running) > 0:
		return "no run has ended"
	case at.IsZero() && !x.RecordsFrom.IsZero():
		return lacksRecordsText(x.RecordsFrom)
	case at.IsZero():
		return "the job has not run or been due yet"
	case !at.After(x.now) && start.After(x.now):
		return "splay delays the firing of " + firing + " until " + render.Instant(api.At(start))
	case x.Owed != nil && !at.Before(x.Owed.First.Time) && !at.After(x.Owed.Last.Time):
		return "the job has not caught up to " + firing + " yet"
	}
	return "this node has no record of a firing at " + firing + ": the job was not due or not loaded then, or the record has expired"
}

// rows returns the labels and values below the headline. A row without a value is not printed.
func (x *explanation) rows(e base.Env) [][2]string {
	rows := slices.Concat(
		[][2]string{x.firingRow()},
		lists.Map(x.stuck, x.stuckRow),
		standingRows(x.Standings, !x.firing.IsZero()),
		dismissalRows(x.Dismissals),
		[][2]string{{"Last success", x.lastSuccess}, x.reloadRow()},
		changeRows(x.FailsSince),
		x.futureRows(),
		plannedRows(e, x.planned, x.Why),
		[][2]string{{"Asked", render.If(!x.isAlone, x.Node)}},
	)
	for i := range rows {
		rows[i][1] = x.zone.Convert(rows[i][1])
	}
	return slices.Insert(rows, 1, x.conditionRows()...)
}

// firingRow says which firing or start the headline is about.
func (x *explanation) firingRow() [2]string {
	r := x.lead
	if r == nil {
		return [2]string{}
	}
	label := "Firing" + render.If(r.Count > 1, "s")
	if r.Last.IsZero() {
		label = "Start"
	}
	text := timesOf(r)
	if n := attemptOf(r); n > 1 && r.Result != api.OutcomeNotYet {
		text += ", " + render.Count(n, x.attemptNoun())
	}
	if run := endedRun(r); run != nil && run.Outcome != api.OutcomeLost { // The end of a lost run is not known.
		text += ", ended " + render.Ago(run.FinishedAt.Time, x.now)
	}
	return [2]string{label, text}
}

// conditionRows returns the conditions of the job, without what the headline and the output already say.
func (x *explanation) conditionRows() (rows [][2]string) {
	failed := cmp.Or(x.failedRun(), new(api.Run))
	isErrorLine := func(line string) bool { return strings.Contains(line, strings.TrimSuffix(failed.ErrorLine, "…")) }
	if !slices.ContainsFunc(render.Last(x.output, shownLines), isErrorLine) {
		rows = append(rows, [2]string{"Error", failed.ErrorLine})
	}
	health := cmp.Or(x.Health, new(api.JobHealth))
	for _, c := range health.Conditions {
		isLead := c.Kind == api.ConditionFailing && failed.ID != "" && c.RunID == failed.ID
		if rest, isRepeated := strings.CutPrefix(c.Detail, render.If(c.Node != "", "on "+c.Node+": ")+view.CauseText(failed)); isLead && isRepeated {
			c.Detail, c.At, c.ErrorLine = strings.TrimPrefix(rest, "; "), api.Instant{}, ""
		}
		text := x.zone.Convert(view.ConditionText(c, x.now, x.isAlone))
		text = strings.TrimSpace(text + render.If(c.Silenced, view.SilencedMark))
		rows = append(rows, [2]string{view.ConditionLabels[c.Kind], view.WithErrorLine(text, c.ErrorLine)})
	}
	for _, w := range health.Withheld {
		rows = append(rows, [2]string{"Not on", view.WithheldText(w)})
	}
	return rows
}

// futureRows say what the job does next.
func (x *explanation) futureRows() [][2]string {
	var newest *api.Run
	if len(x.Runs) > 0 {
		newest = &x.Runs[len(x.Runs)-1]
	}
	polls := x.Health.Condition(api.ConditionWaiting) != nil || newest != nil && !newest.PollUntil.IsZero()
	rows := [][2]string{
		{retryLabel(polls), retryText(pendingRetry(x.Retry, newest, x.now))},
		{"Yet to run", render.If(x.Health.Condition(api.ConditionApproval) == nil, view.OwedText(x.Owed))},
		{"Waiting", render.If(x.Owed == nil, x.Waiting)},
	}
	if next := nextStart(&x.job, x.now); !next.IsZero() && x.firing.IsZero() {
		rows = append(rows, [2]string{"Next run", render.Instant(next) + " (" + strings.TrimPrefix(view.DueText(next.Sub(x.now).Seconds()), "due ") + ")"})
	}
	rows = append(rows, [2]string{"Splay", delayText(x.Delay, cmp.Or(x.DelayNode, x.Host, x.Node))})
	if x.Now != nil && (!x.isAlone || x.Now.Action != "run") {
		rows = append(rows, [2]string{"If due now", dueNowText(x.Why)})
	}
	return rows
}

// clusterCodes are the causes of skipped firings that yacron2 members explains.
var clusterCodes = []string{"no-quorum", "no-leader", "no-node", "no-manager", "conflict"}

// nextCommand returns the one command to run next with the words before it, or "". The conditions are sorted by severity.
func (x *explanation) nextCommand() string {
	switch {
	case len(x.stuck) > 0:
		return x.stuck[0].Repair
	case !x.firing.IsZero() && x.lead != nil && x.lead.Command != "":
		return x.lead.Advice + ": " + x.lead.Command
	case x.Health != nil && len(x.Health.Conditions) > 0:
		return view.RepairText(x.Health.Conditions[0])
	case x.Now != nil && x.Now.Action != "run" && slices.Contains(clusterCodes, x.Now.Code):
		return "For the cluster's problems and suggested fixes: yacron2 members"
	}
	return ""
}

// standingRows says whether the work of one firing is done, or else names the firings that stay undone without being a problem.
func standingRows(standings []api.Standing, isOneFiring bool) [][2]string {
	if isOneFiring {
		return lists.Map(standings, func(s api.Standing) [2]string {
			hasOwnRow := s.Standing == api.StandingDone || s.Dismissal != nil
			return [2]string{"Work", standingText(s.Standing) + render.Prefixed(" on ", s.Node) + render.If(!hasOwnRow, render.Prefixed(": ", s.Reason))}
		})
	}
	var left api.Undone
	for _, s := range standings {
		if api.IsLeft(s.Standing) && !s.Problem {
			left = api.Undone{First: cmp.Or(left.First, s.First), Last: s.Last, Count: left.Count + s.Count}
		}
	}
	if left.Count == 0 {
		return nil
	}
	return [][2]string{{"Left undone", firingsText(left.First, left.Last, left.Count) + render.Prefixed(" on ", standings[0].Node)}}
}

func standingText(standing string) string { return strings.ReplaceAll(standing, "-", " ") }

func lacksRecordsText(from api.Instant) string {
	return "no run is known, but this node lacks the records from before " + render.Instant(from)
}

// changeRows returns rows that name the applied version since which a job has been failing. It returns no rows if the
// change is nil.
func changeRows(c *api.JobChange) [][2]string {
	if c == nil {
		return nil
	}
	what := fmt.Sprintf("the job has failed ever since version %d changed its %s", c.Version, render.Names(c.Changed, render.ListedHosts))
	who := cmp.Or(c.Signer, render.Prefixed("the key ", c.Key), "a signer")
	return [][2]string{{"Changed", what}, {"", who + " applied that at " + render.Instant(c.Time) + render.Prefixed(": ", c.Note)}}
}

// dueNowText says what the cluster would do with a firing that was due now. why.Now describes only this node's decision.
func dueNowText(why *api.Why) string {
	now, health := why.Now, why.Health
	leftToOwner := now.Code == election.CodeNotLeader || now.Code == election.CodeNotOwner
	onlyHere := leftToOwner || now.Code == election.CodeExcluded || now.Code == scheduler.CodePaused || now.Code == scheduler.CodeDisabled
	switch {
	case health.Condition(api.ConditionStopped) != nil && len(health.RunsOn) == 0:
		return "does not run (stopped)"
	case health.Condition(api.ConditionPaused) != nil:
		return "does not run (paused)"
	case why.OnNode != "" && health != nil && (why.OnNode != why.Node || now.Action == "run"):
		if !slices.Contains(health.RunsOn, why.OnNode) {
			return "does not run on " + why.OnNode
		}
		return "runs on " + why.OnNode
	case health != nil && len(health.RunsOn) > 0 && (onlyHere || now.Action == "run"):
		return "runs on " + render.Names(health.RunsOn, render.ManyMembers) + " (" + now.Reason + ")"
	case health == nil && leftToOwner && now.Owner != "" && string(now.Owner) != why.Node:
		return "runs on " + string(now.Owner)
	}
	return fmt.Sprintf("%s (%s): %s", now.Action, now.Code, now.Reason)
}

// plannedRows returns the rows of "why" about the later periods that cover its job.
func plannedRows(e base.Env, periods []api.PlannedPeriod, why *api.Why) (rows [][2]string) {
	for _, p := range periods {
		if coversJob(&p, why) && len(rows) < 2*fewPeriods {
			text := view.PeriodSubject(&p) + " from " + render.Instant(p.From) + " until " + render.Instant(p.Until) + render.Prefixed(" by ", p.By) + render.Prefixed(": ", p.Note)
			rows = append(rows, [2]string{"Planned", text}, [2]string{"", "To withdraw it: " + e.Addressed(view.WithdrawLine(&p))})
		}
	}
	return rows
}

// fewPeriods is how many planned periods "why" names.
const fewPeriods = 3

func coversJob(p *api.PlannedPeriod, why *api.Why) bool {
	host := cmp.Or(why.Host, why.OnNode)
	switch {
	case p.Job != "":
		return p.Job == why.Name
	case p.Match == "":
		return p.Node == host
	}
	return view.TargetOf(p.Match, p.Labels).Matches(why.Name, why.Labels) && (p.Node == "" || host == "" || p.Node == host)
}
