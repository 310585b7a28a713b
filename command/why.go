package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/shell"
	"github.com/yacron2/yacron2/scheduler"
)

func whyCommand(c *command) action {
	c.describe("Explain why a job did or did not run", "[options] JOB", `
Says what became of a job's latest firing, and what would happen if the job were
due now. It then lists the latest runs and missed firings of all nodes, and the
firings that were skipped.

Only the job's owner knows why a firing is pending, so run this on that node too.
For an old firing, -at finds the records from the 24 hours after it.

Exit codes: 0 success, 1 unknown job, a date with several firings, or the request
failed, 2 invalid usage.`)
	at := c.flags.bound("at", "Explain only the firing at this `TIME`, in RFC 3339 format or as printed by other commands."+dateHelp)
	verbose := c.flags.Bool("verbose", false, "List all known runs and missed firings, and each decision of the connected node.")
	c.clusterFlag()
	c.formatFlag()
	return c.withHostFlag(nodeFlagUsage, func(ctx context.Context) error {
		firing, err := c.resolveAt(ctx, *at, anyFiring)
		if err != nil {
			return err
		}
		c.noteIgnoredNode(ctx)
		why, err := c.scopedClient().Why(ctx, c.job, firing)
		err = cmp.Or(err, c.checkNodeOfNoRecords(ctx, why.OnNode, len(why.Runs)+len(why.Missed)))
		return c.show(&why, err, func() {
			c.newPollNamer().renameWhy(ctx, &why)
			facts := factsOf(withoutRanges(why, !firing.IsZero()), c.Now())
			printAnswer(c.Env, &why, facts, firing, c.laterPeriods(ctx))
			if *verbose {
				printDecisions(c.Env, &why)
			} else {
				printFacts(c.Env, facts)
			}
		})
	})
}

// withoutRanges removes the decisions on several firings from the answer about one firing, if that firing has its own record.
func withoutRanges(why api.Why, isOneFiring bool) *api.Why {
	if isOneFiring && len(why.Runs)+len(why.Missed)+len(why.Running) > 0 {
		why.Decisions = slices.DeleteFunc(slices.Clone(why.Decisions), func(d api.Decision) bool { return d.Count > 1 })
	}
	return &why
}

// fact is what became of a firing, of consecutive firings, or of a manual start.
type fact struct {
	at                    time.Time // when that was known
	firings, result, node string
	reason                string
}

// factsOf merges the runs, the missed firings and the decisions that left no such record, oldest first. Runs in
// progress come last, unless their node does not answer.
func factsOf(why *api.Why, now time.Time) (facts []fact) {
	recorded := map[int64]bool{}
	start := func(firing, started api.Instant, trigger string) string {
		recorded[firing.Unix()] = true
		if firing.IsZero() {
			return join(" ", instantText(started), "("+trigger+")")
		}
		return instantText(firing)
	}
	for _, r := range why.Runs {
		result, reason := describeRun(why, r)
		facts = append(facts, fact{r.FinishedAt.Time, start(r.Firing, r.StartedAt, r.Trigger), result, r.Node, reason})
	}
	ahead := func(f fact) bool { return f.at.Sub(now) > time.Minute }
	for i := len(facts) - 2; i >= 0; i-- { // a run stays before its repair, even if its end was noticed later
		if !ahead(facts[i]) && facts[i].at.After(facts[i+1].at) {
			facts[i].at = facts[i+1].at
		}
	}
	for _, m := range why.Missed {
		recorded[m.Firing.Unix()] = true
		facts = append(facts, fact{m.At.Time, firingsText(m.First, m.Firing, m.Count), "missed (" + m.Code + ")", "", m.Reason})
	}
	var running []fact
	for _, r := range why.Running {
		f := fact{r.StartedAt.Time, start(r.Firing, r.StartedAt, r.Trigger), "running" + attemptText(r.Trigger, r.Attempt), r.Node,
			"since " + instantText(r.StartedAt) + textIf(r.Unreachable, unreachableText) + prefixed("; ", why.Placements[r.ID])}
		if r.Unreachable {
			facts = append(facts, f)
		} else {
			running = append(running, f)
		}
	}
	decided := func(d api.Decision) fact {
		if d.Code == election.CodeNotLeader || d.Code == election.CodeNotOwner {
			return fact{d.At.Time, firingsText(d.First, d.Firing, int64(d.Count)), "left to " + string(d.Owner), "", "its record has not arrived here"}
		}
		return fact{d.At.Time, firingsText(d.First, d.Firing, int64(d.Count)), d.Outcome + " (" + d.Code + ")", cmp.Or(d.Node, why.Node), d.Reason}
	}
	for _, d := range why.Decisions { // the skips of other nodes count as records
		if cmp.Or(d.Node, why.Node) != why.Node && !recorded[d.Firing.Unix()] {
			facts, recorded[d.Firing.Unix()] = append(facts, decided(d)), true
		}
	}
	for _, d := range why.Decisions {
		for firing := range recorded { // of those that this node left to another, only the newest may lack its record
			if d.Owner != "" && string(d.Owner) != why.Node && firing >= d.First.Unix() && firing < d.Firing.Unix() {
				d.First, d.Count = d.Firing, 1
			}
		}
		if !recorded[d.Firing.Unix()] || d.Firing.IsZero() && d.Outcome != "run" {
			facts = append(facts, decided(d))
		}
	}
	slices.SortStableFunc(facts, func(a, b fact) int { return a.at.Compare(b.at) })
	if i := slices.IndexFunc(facts, ahead); i >= 0 && !slices.IsSortedFunc(why.Runs, func(a, b api.Run) int { return a.FinishedAt.Compare(b.FinishedAt.Time) }) {
		facts = slices.Concat(facts[i:], facts[:i]) // the job has run again since the clock was set back
	}
	return append(facts, running...)
}

// describeRun returns the result and the reason of a fact. For a poll, it omits what a condition of the job already says.
func describeRun(why *api.Why, r api.Run) (result, reason string) {
	result = r.Outcome + attemptText(r.Trigger, r.Attempt)
	if isPolling := isPoll(&r) || r.Trigger == triggerPoll; isPolling {
		if strings.Contains(causeText(&r), count(r.Attempt, "attempt")) {
			result = r.Outcome
		}
		isAboutRun := func(c api.Condition) bool { return c.RunID == r.ID }
		if why.Health != nil && slices.ContainsFunc(why.Health.Conditions, isAboutRun) {
			r.Cause, r.FailReason, r.PollUntil = "", "", api.Instant{}
		}
	}
	return result, join("; ", explainedReasonText(&r), why.Placements[r.ID])
}

// attemptText follows the result of any attempt but the first.
func attemptText(trigger string, attempt int) string {
	return textIf(attempt > 1, fmt.Sprintf(" (%s %d)", cmp.Or(textIf(trigger == triggerPoll, triggerPoll), "attempt"), attempt))
}

// clusterCodes are the causes of skipped firings that yacron2 members explains.
var clusterCodes = []string{"no-quorum", "no-leader", "no-node", "no-manager", "conflict"}

// printAnswer explains what happened to the firing at the given time, or to the latest firing if the time is zero.
func printAnswer(e Env, why *api.Why, facts []fact, at time.Time, planned []api.PlannedPeriod) {
	label, answer := "Latest", "the job has not run or been due yet"
	if !why.RecordsFrom.IsZero() {
		answer = lacksRecordsText(why.RecordsFrom)
	}
	if !at.IsZero() {
		label, answer = "Firing", instantText(api.At(at))+": this node has no record of that firing: the job was not due, or the record has expired"
	}
	if owed := why.Owed; owed != nil && !at.Before(owed.First.Time) && !at.After(owed.Last.Time) {
		answer = instantText(api.At(at)) + ": the job has not caught up to that time yet"
	}
	if start := at.Add(time.Duration(why.Delay) * time.Second); !at.After(e.Now()) && start.After(e.Now()) {
		answer = instantText(api.At(at)) + ": splay delays this firing until " + instantText(api.At(start))
	}
	if len(facts) > 0 {
		f := facts[len(facts)-1]
		answer = f.firings + ": " + f.result + prefixed(" on ", f.node) + prefixed(": ", f.reason)
	}
	rows, hint := [][2]string{{label, answer}}, ""
	if now := why.Now; now != nil {
		rows = append(rows, [2]string{"If due now", dueNowText(why)})
		hint = textIf(now.Action != "run" && slices.Contains(clusterCodes, now.Code), "yacron2 members lists the cluster's problems and suggested fixes")
	}
	hint = cmp.Or(hint, logsCommand(why))
	rows = append(rows, [2]string{"Splay", delayText(why.Delay, cmp.Or(why.DelayNode, why.Host, why.Node))})
	rows = append(rows, standingRows(why.Standings, !at.IsZero())...)
	rows = append(rows, conditionRows(why.Health, e.Now())...)
	rows = append(rows, dismissalRows(why.Dismissals)...)
	rows = append(rows, changeRows(why.FailsSince)...)
	rows = append(rows, plannedRows(planned, why)...)
	owed := textIf(why.Health.Condition(api.ConditionApproval) == nil, owedText(why.Owed))
	var newest *api.Run
	if len(why.Runs) > 0 {
		newest = &why.Runs[len(why.Runs)-1]
	}
	retry := pendingRetry(why.Retry, newest, e.Now())
	polls := why.Health.Condition(api.ConditionWaiting) != nil || newest != nil && !newest.PollUntil.IsZero()
	rows = append(rows, [2]string{retryLabel(polls), retryText(retry)}, [2]string{"Yet to run", owed},
		[2]string{"Waiting", textIf(why.Owed == nil, why.Waiting)},
		[2]string{"Ask next", hint}, [2]string{"Job", why.Name + prefixed(" of host ", why.Host) + prefixed(" on ", why.OnNode) + ", as node " + why.Node + " sees it"})
	pairs(e.Stdout, slices.DeleteFunc(rows, func(row [2]string) bool { return row[1] == "" }))
}

// standingRows says whether the work of one firing is done, or else names the firings that stay undone without being a problem.
func standingRows(standings []api.Standing, isOneFiring bool) [][2]string {
	if isOneFiring {
		return each(standings, func(s api.Standing) [2]string {
			hasOwnRow := s.Standing == api.StandingDone || s.Dismissal != nil
			return [2]string{"Work", standingText(s.Standing) + prefixed(" on ", s.Node) + textIf(!hasOwnRow, prefixed(": ", s.Reason))}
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
	return [][2]string{{"Left undone", firingsText(left.First, left.Last, left.Count) + prefixed(" on ", standings[0].Node)}}
}

func standingText(standing string) string { return strings.ReplaceAll(standing, "-", " ") }

// logsCommand returns the command that prints the output of a failing job, or "" if the job is not failing.
func logsCommand(why *api.Why) string {
	failing := why.Health.Condition(api.ConditionFailing)
	switch {
	case failing == nil:
		return ""
	case why.OnNode == "" && failing.RunID != "":
		return shell.Command("job logs", why.Name, "-run", failing.RunID)
	case why.OnNode == "":
		return shell.Command("job logs", why.Name, optionWords("-node", why.Host)...)
	case len(why.Runs) == 0 || why.Runs[len(why.Runs)-1].Outcome == api.OutcomeSuccess: // It fails on other nodes.
		return ""
	}
	return shell.Command("job logs", why.Name, "-run", why.Runs[len(why.Runs)-1].ID)
}

func lacksRecordsText(from api.Instant) string {
	return "no run is known, but this node lacks the records from before " + instantText(from)
}

// changeRows returns rows that name the applied version since which a job has been failing. It returns no rows if the
// change is nil.
func changeRows(c *api.JobChange) [][2]string {
	if c == nil {
		return nil
	}
	what := fmt.Sprintf("the job has failed ever since version %d changed its %s", c.Version, namesText(c.Changed, listedHosts))
	who := cmp.Or(c.Signer, prefixed("the key ", c.Key), "a signer")
	return [][2]string{{"Changed", what}, {"", who + " applied that at " + instantText(c.Time) + prefixed(": ", c.Note)}}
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
		return "runs on " + namesText(health.RunsOn, manyMembers) + " (" + now.Reason + ")"
	case health == nil && leftToOwner && now.Owner != "" && string(now.Owner) != why.Node:
		return "runs on " + string(now.Owner)
	}
	return fmt.Sprintf("%s (%s): %s", now.Action, now.Code, now.Reason)
}

// shownFacts keeps the output within a screen of 24 lines, also if some of them wrap.
const shownFacts = 8

func printFacts(e Env, facts []fact) {
	if len(facts) < 2 { // the answer has it
		return
	}
	omitted := max(0, len(facts)-shownFacts)
	e.printSection([]string{"FIRING", "RESULT", "NODE", "REASON"}, each(facts[omitted:], func(f fact) []string {
		return []string{f.firings, f.result, f.node, f.reason}
	}))
	if omitted > 0 {
		e.printf("\n-verbose lists %d more.\n", omitted)
	}
}

// printDecisions lists everything in the answer.
func printDecisions(e Env, why *api.Why) {
	if len(why.Running) > 0 {
		e.printf("\n")
		pairs(e.Stdout, each(why.Running, runningRow))
	}
	e.printSection([]string{"FIRING", "TRIGGER", "OUTCOME", "CAUSE", "OWNER", "REASON"}, each(why.Decisions, func(d api.Decision) []string {
		return []string{firingsText(d.First, d.Firing, int64(d.Count)), d.Trigger, d.Outcome, d.Code, string(d.Owner), d.Reason}
	}))
	printMissed(e, why.Missed)
	printRuns(e, why.Runs)
}

// firingsText formats a single firing, or a range of n firings.
func firingsText(first, last api.Instant, n int64) string {
	return cmp.Or(spanText(first, last), "at start") + textIf(n > 1, fmt.Sprintf(" (%d)", n))
}
