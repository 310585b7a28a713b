package health

import (
	"slices"

	"github.com/yacron2/yacron2/api"
)

// State is the state of a check.
type State int

// The states.
const (
	Passing State = iota
	Failing
	// Unknown means that this node cannot tell, or that a different problem inhibits the check. The check then neither
	// opens a problem nor resolves one.
	Unknown
)

// Check is the state of one possible problem. Passing checks are usually omitted. An omitted check counts as passing,
// unless the Key of a check in the state Unknown matches it.
type Check struct {
	// Key is the key of the problem. An unknown check may have only the first parts of a key, and then applies to all
	// problems whose keys begin with these parts.
	Key     string
	State   State
	Problem *Problem // Problem is set only if the check is failing.
}

// UnknownCheck returns an unknown check, given its key or the first parts of keys.
func UnknownCheck(parts ...string) Check { return Check{Key: Key(parts...), State: Unknown} }

// UnknownOnHost returns unknown checks for all problems of a job on a host.
func UnknownOnHost(job, host string) (checks []Check) {
	for _, kind := range []string{api.ConditionStopped, api.ConditionFailing, api.ConditionMissed, api.ConditionOverdue, api.ConditionLongRunning} {
		checks = append(checks, UnknownCheck(kind, job, host))
	}
	return checks
}

// JobChecks holds the checks from the verdict on one job. List.AddJob adds them to the list of all problems.
type JobChecks struct {
	Checks []Check
	status jobStatus
	link   *chainLink // link is nil unless the job is part of a chain.
}

// Checks returns the checks of the job. It omits most of the passing ones.
func (v Verdict) Checks() JobChecks {
	s := v.subject
	var checks []Check
	for i := range v.conditions {
		c := &v.conditions[i]
		checks = append(checks, v.checkOf(c))
		checks = append(checks, s.inhibitedBy(c)...)
	}
	if !s.SwitchedOff {
		checks = append(checks, s.undecidable()...)
	}
	return JobChecks{Checks: checks, status: s.status(), link: v.chainLink(checks)}
}

func (v Verdict) checkOf(c *condition) Check {
	if c.inhibited || v.repeatsResult(c) {
		return UnknownCheck(v.subject.keyOf(c))
	}
	problem := v.subject.problemOf(c)
	return Check{Key: problem.Key, State: Failing, Problem: &problem}
}

// repeatsResult reports whether a condition only predicts the failure or the miss that another condition reports.
func (v Verdict) repeatsResult(c *condition) bool {
	predicts := c.Code == api.CodeNoNode || c.Code == api.CodeHostDown || c.Code == api.CodeNotReady
	return c.Kind == api.ConditionStopped && predicts && slices.ContainsFunc(v.conditions, func(other condition) bool {
		isSent := !other.hidden && !other.isQuiet() && !other.isDelayed() && other.Code != api.CodeUndone && other.Code != api.CodeCleanup
		return other.isResult() && isSent && other.Node == c.Node
	})
}

// unknown returns an unknown check for the job's problems of one kind on a node.
func (s subject) unknown(kind, node string, rest ...string) Check {
	return UnknownCheck(append([]string{kind, s.nameInKeys(), s.scope(node)}, rest...)...)
}

// inhibitedBy returns the checks that a condition inhibits, in the state Unknown.
func (s subject) inhibitedBy(c *condition) (checks []Check) {
	if c.hidden || c.isDelayed() || !c.noticeAt.IsZero() || c.Code == api.CodeUndone || c.Code == api.CodeNoSuccess || c.Code == api.CodeLongRun {
		return nil
	}
	if c.Kind == api.ConditionFailing && c.Code != api.CodeInterrupted {
		checks = append(checks,
			s.unknown(api.ConditionFailing, c.Node),                                                 // Earlier failures and losses end only with a success.
			s.unknown(api.ConditionStopped, c.Node),                                                 // The failure may be caused by something that the host lacks.
			Check{Key: Key(api.ConditionFailing, s.nameInKeys(), s.scope(c.Node), api.CodeCleanup)}, // It ends with the next cleanup.
		)
	}
	return append(checks, s.unknown(api.ConditionOverdue, c.Node, api.CodeNoSuccess))
}

// unknownWhileAway returns the unknown checks of a host that does not answer. A dismissal still ends the problem of a result.
func (s subject) unknownWhileAway(host string) []Check {
	checks := UnknownOnHost(s.nameInKeys(), host)
	if !slices.Contains(s.Dismissed, host) {
		return checks
	}
	return slices.DeleteFunc(checks, func(c Check) bool {
		return c.Key == Key(api.ConditionFailing, s.nameInKeys(), host) || c.Key == Key(api.ConditionMissed, s.nameInKeys(), host)
	})
}

// undecidable returns an unknown check for each problem that could still exist although this node
// does not see it. It also returns passing checks, which are exceptions to those unknown checks.
func (s subject) undecidable() (checks []Check) {
	if s.LastRun == nil && !s.ServiceIsUp && !s.IsNewEntry || s.Misdated { // The node may lack the records.
		checks = append(checks, s.unknown(api.ConditionFailing, s.Host))
		if len(s.Dismissed) == 0 || s.Misdated { // Otherwise the node has the record of the missed firing.
			checks = append(checks, s.unknown(api.ConditionMissed, s.Host))
		}
	}
	for _, run := range s.RunningOn {
		contact := s.unknown(api.ConditionFailing, run.Node, lossIDOf(&run))
		if !run.Unreachable && !s.PresumesContact {
			contact.State = Passing
		}
		checks = append(checks, contact)
	}
	for _, run := range s.Unrecorded {
		if run.Firing.IsZero() { // Other nodes identify the run by an ID that this node does not know.
			checks = append(checks, s.unknown(api.ConditionFailing, run.Node))
		} else {
			checks = append(checks, s.unknown(api.ConditionFailing, run.Node, lossIDOf(&run)))
		}
	}
	for _, run := range s.Slow { // A drain or a new schedule can lengthen the grace period, but does not end a hang.
		checks = append(checks, s.unknown(api.ConditionLongRunning, run.Node))
		if !run.Overtaken {
			checks = append(checks, s.unknown(api.ConditionOverdue, run.Node, api.CodeNoSuccess))
		}
	}
	isPaused := s.Pause != nil || len(s.PausedOn) > 0
	for _, p := range s.Places {
		if p.Down && s.PerHost {
			checks = append(checks, s.unknownWhileAway(p.Name)...)
		}
		if isPaused {
			checks = append(checks, s.unknown(api.ConditionOverdue, p.Name, api.CodeNoSuccess))
		}
	}
	return checks
}
