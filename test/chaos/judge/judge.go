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

// Finding is a broken promise.
type Finding struct {
	Rule      string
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
	eventual bool
	check    func(*Evidence) Verdict
}

// The rules that other code refers to.
const (
	AgentFailed      = "agent-failed"
	RanTwice         = "ran-twice"
	UnrecordedFiring = "unrecorded-firing"
	NotRun           = "not-run"
	NoCatchUp        = "no-catch-up"
	NoRetry          = "no-retry"
)

var rules = []rule{
	{AgentFailed, true, agentFailed},

	{RanTwice, false, ranTwice},
	{"prefer-leader-twice", false, preferLeaderTwice},
	{"drained-start", false, drainedStart},
	{"unready-start", false, unreadyStart},
	{"wrong-start", false, wrongStart},
	{"early-start", false, earlyStart},
	{"ran-in-pause", false, ranInPause},
	{"forbid-overlap", false, forbidOverlap},
	{"replace-overlap", false, replaceOverlap},
	{"wrong-replace", false, wrongReplace},
	{"ran-after-failure", true, ranAfterFailure},
	{"limit-exceeded", false, limitExceeded},
	{"node-limit-exceeded", false, nodeLimitExceeded},
	{"wrong-retry", true, wrongRetry},
	{"retry-stays", false, retryStays},
	{"attempts-overlap", false, attemptsOverlap},

	{UnrecordedFiring, true, unrecordedFiring},
	{NotRun, true, notRun},
	{"not-run-anywhere", true, notRunAnywhere},
	{"not-run-on-node", true, notRunOnNode},
	{"lost-in-wait", true, lostInWait},
	{NoCatchUp, true, noCatchUp},
	{NoRetry, true, noRetry},
	{"unfinished-firing", true, unfinishedFiring},
	{"unfinished-mirror", true, unfinishedMirror},
	{"retried-loss-sent", false, retriedLossSent},

	{"false-miss", false, falseMiss},
	{"false-record", true, falseRecord},
	{"unrecorded-run", true, unrecordedRun},
	{"nodes-disagree", true, nodesDisagree},
	{"audit", true, auditFails},

	{"chain-order", true, chainOrder},
	{"chain-stalled", true, chainStalled},
	{"two-decisions", false, twoDecisions},
	{"wrong-value", false, wrongValue},
	{"unfinished-round", true, unfinishedRound},

	{"false-report", false, falseReport},
	{"repeated-report", false, repeatedReport},
	{"missing-report", true, missingReport},
	{"false-alarm", false, falseAlarm},
	{"repeated-alarm", false, repeatedAlarm},
	{"missing-alarm", true, missingAlarm},
	{"problem-stays", true, problemStays},
	{"unreported-gap", false, unreportedGap},
	{"unreported-long-run", false, unreportedLongRun},
	{"no-recovery", true, noRecovery},
	{"wrong-route", false, wrongRoute},
	{"sent-while-silenced", false, sentWhileSilenced},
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
