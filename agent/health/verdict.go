package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
)

// subject is a job with everything that is known about it.
type subject struct {
	*api.Job
	*Policy
	*Placement
	*Results
	Now time.Time
}

// condition is what a rule has found on one host, or about the job as a whole.
type condition struct {
	api.Condition
	since      api.Instant
	recordedAt time.Time // It is set for a failure and for a miss.
	loss       string    // See lossID.
	// undone covers the firings that have failed or were missed. It is zero for other conditions.
	undone history.Span
	// noticeAt is Notice.At. It is zero unless the condition is a notice.
	noticeAt time.Time

	cause                 string   // cause is the part of Detail that distinguishes errors, if Code does not.
	firstLines, lastLines []string // These are as in api.OpenProblem; see Verdict.GroupByError.

	hidden      bool // The condition does not describe the job's present state, so Health omits it.
	inhibited   bool // Another problem already reports the cause.
	reported    bool // A hook of the job or cron mail reports the run.
	overdue     bool // The job has not succeeded within its grace period.
	mayHaveRun  bool // The work may have been done, so a new start could repeat it.
	needsFix    bool // The command helps only once the cause is fixed.
	awaitsRetry bool // The command is needed only if the retries fail.
	manual      bool // Only a manual run has failed, so no round of the chain is affected.

	retryAhead, tolerated, drained bool // These are as in api.OpenProblem.
}

// isQuiet reports whether the condition should not trigger a notification yet.
func (f *condition) isQuiet() bool { return f.retryAhead || f.tolerated || f.drained }

// rules find what is wrong with a job, the worst first.
var rules = []func(subject) []condition{
	subject.withoutState, subject.cutOff, subject.outvoted, subject.withoutHost, subject.unready, subject.heldByClock, subject.neverFires,
	subject.failing, subject.interrupted, subject.missed, subject.stillUndone, subject.cleanupFailed, subject.past,
	subject.stranded, subject.overdue, subject.skippedTooLong, subject.unaccounted,
}

// remarks find the conditions that are not problems. Each function returns nil if its condition
// does not apply.
var remarks = []func(subject) *api.Condition{subject.awaitingApproval, subject.polling, subject.keepsSkipping, subject.paused, subject.pausedOnNodes}

// explain turns the placement and the results of a job into conditions.
func explain(s subject) Verdict {
	v := Verdict{subject: s}
	if s.SwitchedOff {
		return v
	}
	for _, rule := range rules {
		for _, f := range rule(v.subject) {
			if f.Code == api.CodeUnaccounted && (v.stoppedOn(f.Node) || s.wasInterrupted(f.since)) { // The cause is known.
				continue
			}
			v.add(f)
		}
	}
	v.delayAlerts()
	v.addOverdue()
	v.addLongRuns()
	return v
}

// add completes a condition and appends it.
func (v *Verdict) add(f condition) {
	f.Condition = v.subject.onHost(f)
	if f.mayHaveRun && startsJob(&f.Condition) {
		f.Advice = checkFirst + f.Advice
	}
	blocksSteps := f.Kind != api.ConditionOverdue && f.Code != api.CodeUndone || f.Code == api.CodeNoSuccess
	if blocksSteps && !f.manual && v.subject.Steps != nil {
		f.Blocks = v.subject.Steps()
	}
	v.conditions = append(v.conditions, f)
}

// stoppedOn reports whether a condition keeps the job from running on a node.
func (v Verdict) stoppedOn(node string) bool {
	return slices.ContainsFunc(v.conditions, func(f condition) bool {
		preventsStarts := f.Kind == api.ConditionStopped && f.Code != api.CodeNeverFires
		return preventsStarts && (!v.subject.PerHost || f.Node == "" || f.Node == node)
	})
}

// Health returns the verdict as the API sends it.
func (v Verdict) Health() *api.JobHealth {
	s := v.subject
	if s.SwitchedOff {
		return &api.JobHealth{}
	}
	health := &api.JobHealth{Conditions: v.merged(), Withheld: s.Withheld}
	for _, remark := range remarks {
		if c := remark(s); c != nil {
			health.Conditions = append(health.Conditions, s.onHost(condition{Condition: *c}))
		}
	}
	if !s.Blocked && s.Pause == nil {
		health.RunsOn = slices.DeleteFunc(s.unpausedRunners(), v.stoppedOn)
	}
	return health
}

// merged returns the first condition of each part, with the names of the other hosts in that part.
func (v Verdict) merged() (conditions []api.Condition) {
	for _, part := range v.parts() {
		merged := part[0].Condition
		var others []string
		for _, f := range part {
			if f.Node != merged.Node {
				others = append(others, f.Node)
			}
			if f.Group != merged.Group {
				merged.Group = ""
			}
		}
		if len(others) > 0 {
			merged.Detail += "; also on " + FirstNames(distinct(others))
		}
		conditions = append(conditions, merged)
	}
	return conditions
}

// shownErrors is how many conditions of one kind and code the API shows for a job.
const shownErrors = 5

// parts groups the visible conditions by kind and code. A group that spans several hosts is divided
// further by error. If there are too many errors, the last part contains the remaining errors.
func (v Verdict) parts() (parts [][]condition) {
	visible := slices.DeleteFunc(slices.Clone(v.conditions), func(f condition) bool { return f.hidden })
	for _, same := range lists.Group(visible, func(f condition) string { return Key(f.Kind, f.Code) }) {
		hasSeveralHosts := slices.ContainsFunc(same, func(f condition) bool { return f.Node != same[0].Node })
		if !hasSeveralHosts {
			parts = append(parts, same)
			continue
		}
		byError := lists.Group(same, func(f condition) string { return f.Group })
		if last := shownErrors - 1; len(byError) > shownErrors {
			byError = append(byError[:last], slices.Concat(byError[last:]...))
		}
		parts = append(parts, byError...)
	}
	return parts
}

// stopped returns the condition of a job that will not run.
func stopped(code, node, detail, advice, command string) condition {
	f := condition{cause: detail, Condition: api.Condition{Kind: api.ConditionStopped, Code: code, Node: node, Detail: detail, Advice: advice, Command: command}}
	if command == reload {
		f.advise(reloading)
	}
	return f
}

func (s subject) withoutState() (found []condition) {
	if s.StateError != "" {
		found = append(found, stopped(api.CodeState, "", s.StateError, afterFix, reload))
	}
	for _, p := range s.Places {
		if p.StateError != "" {
			found = append(found, stopped(api.CodeState, p.Name, failureText(p.Name, p.StateError), afterFix, reload))
		}
	}
	return found
}

func (s subject) cutOff() []condition {
	if s.CutOff == "" {
		return nil
	}
	return []condition{stopped(api.CodeCutOff, "", "it does not run here: "+s.CutOff, "For the cause", members)}
}

func (s subject) outvoted() []condition {
	if s.Outvoted == "" {
		return nil
	}
	f := stopped(api.CodeOutvoted, "", s.Outvoted, "Give all nodes the same jobs, then on each", reload)
	f.inhibited = true // The trouble CodeJobsDiffer already reports the cause.
	return []condition{f}
}

// stranded finds a job that waits for a run on a node that does not answer.
func (s subject) stranded() []condition {
	if len(s.WaitsFor) == 0 {
		return nil
	}
	waiter := "it"
	if s.Chained {
		waiter = "its chain"
	}
	detail := cmp.Or(s.Waiting, waiter+" waits for a run on "+list(s.WaitsFor)+" (unreachable)")
	if len(s.Overdue) > 0 {
		detail = "exceeded its " + list(s.Overdue) + "; " + detail
	}
	f := condition{inhibited: len(s.Interrupted) > 0, Condition: api.Condition{
		Kind: api.ConditionOverdue, Code: api.CodeStranded, Node: s.WaitsFor[0], Detail: detail,
	}}
	f.Advice, f.Command = s.Membership.ifGone(f.Node)
	if !s.hasLostAfter() {
		s.adviseOnSilentRun(&f)
	}
	return []condition{f}
}

// overdue finds the exceeded limits of the job's sla.
func (s subject) overdue() (found []condition) {
	switch {
	case len(s.WaitsFor) > 0: // The rule stranded reports the cause.
	case s.onSeveralHosts():
		for _, p := range s.Places {
			if len(p.Overdue) > 0 {
				f := s.beyond(p.Overdue, p.Name)
				f.Detail += " on " + p.Name
				found = append(found, f)
			}
		}
	case len(s.Overdue) > 0:
		found = append(found, s.beyond(s.Overdue, s.Host))
	}
	return found
}

// onSeveralHosts reports whether the entry of the job combines the job's copies on several hosts.
func (s subject) onSeveralHosts() bool {
	return s.PerHost && s.Host == "" && len(s.Places) > 0 && !s.Alone
}

func (s subject) beyond(limits []string, node string) condition {
	f := condition{Condition: api.Condition{Kind: api.ConditionOverdue, Code: api.CodeSLA, Node: node, Detail: "beyond its " + list(limits)}}
	f.inhibited = slices.Equal(limits, []string{FailuresLimit}) || AllDown(s.Places)
	switch {
	case slices.Contains(limits, runtimeLimit):
		f.Advice = "If the run hangs"
		f.advise(s.cancelOn(node))
	case !s.Chained && slices.Contains(limits, chainLimit):
		f.Advice = "For the cause"
		f.advise(api.Remedy{Action: api.RemedyWhy, Job: s.Name})
	case len(s.After) > 0 || slices.Contains(limits, chainLimit):
		f.Advice = "To see what the round is waiting for"
		f.advise(api.Remedy{Action: api.RemedyShowChain, Job: s.Name})
	default:
		f.Advice, f.needsFix = afterFix, true
		f.advise(s.start(node))
	}
	return f
}

func (s subject) awaitingApproval() *api.Condition {
	if len(s.Awaiting) == 0 {
		return nil
	}
	oldest := s.Awaiting[0]
	detail := "the round of " + instantText(oldest)
	if len(s.Awaiting) > 1 {
		detail = fmt.Sprintf("%d rounds, the oldest from %s", len(s.Awaiting), instantText(oldest))
	}
	c := &api.Condition{Kind: api.ConditionApproval, Detail: detail, Advice: "To continue the round"}
	advise(c, api.Remedy{Action: api.RemedyApprove, Job: s.Name, At: oldest})
	return c
}

func list(names []string) string { return strings.Join(names, ", ") }

func instantText(i api.Instant) string { return i.UTC().Format("2006-01-02 15:04:05Z") }

func firingsText(m *api.Missed) string {
	switch {
	case m.Firing.IsZero():
		return "at start"
	case m.Count > 1:
		return fmt.Sprintf("%s to %s (%d)", instantText(m.First), instantText(m.Firing), m.Count)
	}
	return instantText(m.Firing)
}
