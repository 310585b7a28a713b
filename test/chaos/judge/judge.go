// Package judge compares the evidence of a run under faults with the promises of the manual. It has no clock
// and no I/O, and knows the product only through package api. Package chaos collects the evidence. Start with
// [Judge], which returns a [Finding] for each promise that the [Evidence] shows to be broken.
//
// A rule makes an exception only where the manual does. A finding is a fault of the product until it is shown to be
// something else: do not weaken the manual to make room for a new exception.
package judge

import (
	"fmt"
	"slices"
	"time"
)

// Concern is the kind of promise that a rule checks.
type Concern string

const (
	// Safety rules forbid something, such as a second start, a false record, or a firing that disappears without a record.
	Safety Concern = "safety"
	// Progress rules demand that work gets done or that a message arrives.
	Progress Concern = "progress"
)

// Finding is a broken promise.
type Finding struct {
	Rule      string
	Concern   Concern
	Job, Node string    // "" if it is not about one
	Firing    time.Time // zero if it is not about one
	At        time.Time // when it happened; the firing's time if there is no other
	Text      string
	// Eventual is set if later evidence can remove the finding, such as a record that has yet to arrive.
	Eventual bool
}

// String returns the finding as one line.
func (f Finding) String() string {
	s := f.Rule + ":"
	if f.Job != "" {
		s += " job " + f.Job
	}
	if !f.Firing.IsZero() {
		s += " due " + f.Firing.UTC().Format(time.TimeOnly)
	}
	if f.Node != "" {
		s += " on " + f.Node
	}
	return s + " " + f.Text
}

// rule is one promise.
type rule struct {
	name     string
	concern  Concern
	eventual bool
	check    func(*Evidence) Verdict
}

// The rules that other code refers to.
const (
	AgentFailed      = "agent-failed"
	RanTwice         = "ran-twice"
	UnrecordedFiring = "unrecorded-firing"
	WrongSkip        = "wrong-skip"
	NotRun           = "not-run"
	NoCatchUp        = "no-catch-up"
	NoRetry          = "no-retry"
)

var rules = []rule{
	{AgentFailed, Safety, true, agentFailed},

	{RanTwice, Safety, false, ranTwice},
	{"prefer-leader-twice", Safety, false, preferLeaderTwice},
	{"drained-start", Safety, false, drainedStart},
	{"unready-start", Safety, false, unreadyStart},
	{"wrong-script", Safety, false, wrongScript},
	{"wrong-start", Safety, false, wrongStart},
	{"early-start", Safety, false, earlyStart},
	{"ran-in-pause", Safety, false, ranInPause},
	{"forbid-overlap", Safety, false, forbidOverlap},
	{"replace-overlap", Safety, false, replaceOverlap},
	{"wrong-replace", Safety, false, wrongReplace},
	{"ran-after-failure", Safety, true, ranAfterFailure},
	{"limit-exceeded", Safety, false, limitExceeded},
	{"node-limit-exceeded", Safety, false, nodeLimitExceeded},
	{"wrong-retry", Safety, true, wrongRetry},
	{"retry-stays", Safety, false, retryStays},
	{"attempts-overlap", Safety, false, attemptsOverlap},
	{"displaced-firing", Safety, false, displacedFiring},
	{"stale-token", Safety, false, staleToken},

	{UnrecordedFiring, Safety, true, unrecordedFiring},
	{WrongSkip, Safety, true, wrongSkip},
	{NotRun, Progress, true, notRun},
	{"not-run-anywhere", Progress, true, notRunAnywhere},
	{"not-run-on-node", Progress, true, notRunOnNode},
	{"lost-in-wait", Progress, true, lostInWait},
	{"unused-grant", Progress, true, unusedGrant},
	{NoCatchUp, Progress, true, noCatchUp},
	{NoRetry, Progress, true, noRetry},
	{"unfinished-firing", Progress, true, unfinishedFiring},
	{"unfinished-mirror", Progress, true, unfinishedMirror},
	{"retried-loss-sent", Safety, false, retriedLossSent},

	{"false-miss", Safety, false, falseMiss},
	{"false-record", Safety, true, falseRecord},
	{"unrecorded-run", Safety, true, unrecordedRun},
	{"nodes-disagree", Progress, true, nodesDisagree},
	{"audit", Safety, true, auditFails},

	{"chain-order", Safety, true, chainOrder},
	{"chain-stalled", Progress, true, chainStalled},
	{"two-decisions", Safety, false, twoDecisions},
	{"wrong-value", Safety, false, wrongValue},
	{"unfinished-round", Progress, true, unfinishedRound},

	{"repaired-twice", Safety, false, repairedTwice},
	{"unrepaired-firing", Progress, true, unrepairedFiring},
	{"lost-order", Progress, true, lostOrder},
	{"false-repair", Safety, true, falseRepair},
	{"wrong-standing", Safety, true, wrongStanding},

	{"ignored-condition", Safety, false, ignoredCondition},
	{"missing-command", Progress, true, missingCommand},
	{"missing-cleanup", Progress, true, missingCleanup},
	{"wrong-cleanup", Safety, false, wrongCleanup},

	{"false-report", Safety, false, falseReport},
	{"repeated-report", Safety, false, repeatedReport},
	{"missing-report", Progress, true, missingReport},
	{"false-alarm", Safety, false, falseAlarm},
	{"repeated-alarm", Safety, false, repeatedAlarm},
	{"missing-alarm", Progress, true, missingAlarm},
	{"problem-stays", Progress, true, problemStays},
	{"unreported-gap", Progress, false, unreportedGap},
	{"unreported-long-run", Progress, false, unreportedLongRun},
	{"no-recovery", Progress, true, noRecovery},
	{"wrong-route", Safety, false, wrongRoute},
	{"sent-while-silenced", Safety, false, sentWhileSilenced},
}

// Verdict is the result of one rule.
type Verdict struct {
	Rule string
	// Cases is the number of firings, runs, records or messages that the rule has judged. The rules that demand work
	// count only the work that had to be done.
	Cases    int
	Findings []Finding
}

// Verdicts applies each rule of the setup.
func Verdicts(e *Evidence) []Verdict {
	var all []Verdict
	for _, r := range rules {
		if e.Setup.Rules != nil && !slices.Contains(e.Setup.Rules, r.name) {
			continue
		}
		v := r.check(e)
		v.Rule = r.name
		for i := range v.Findings {
			v.Findings[i].Rule = r.name
			v.Findings[i].Concern = r.concern
			v.Findings[i].Eventual = r.eventual
		}
		all = append(all, v)
	}
	return all
}

// Judge returns all broken promises.
func Judge(e *Evidence) []Finding {
	var all []Finding
	for _, v := range Verdicts(e) {
		all = append(all, v.Findings...)
	}
	return all
}

// add adds a finding.
func (v *Verdict) add(job string, firing time.Time, node string, at time.Time, format string, args ...any) {
	for i, arg := range args {
		if t, ok := arg.(time.Time); ok {
			args[i] = timeText(t)
		}
	}
	v.Findings = append(v.Findings, Finding{Job: job, Firing: firing, Node: node, At: at, Text: fmt.Sprintf(format, args...)})
}

func timeText(t time.Time) string { return t.UTC().Format("15:04:05.000") }

// run adds a finding about a run.
func (v *Verdict) run(r Run, format string, args ...any) {
	v.add(r.Job, r.Firing, r.Node, r.Start, "(attempt %d, started %s) "+format, append([]any{r.Attempt, r.Start}, args...)...)
}

// agentFailed checks that agents exit only when told to, and answer once the faults have ended.
func agentFailed(e *Evidence) Verdict {
	v := Verdict{Cases: len(e.Setup.Nodes)}
	for _, p := range e.Problems {
		v.add("", time.Time{}, "", e.To, "%s", p)
	}
	for _, n := range e.Setup.Nodes {
		if e.Final[n] == nil {
			v.add("", time.Time{}, n, e.To, "the API did not answer after the faults")
		}
	}
	return v
}
