package health

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// This file has the rules for the keys if and finally. Neither a failed cleanup nor a skipped run leaves a firing undone, so
// the ledger does not list them. Their problems are dismissed in the same way as a run without a firing.

// FailedCleanup describes the newest cleanup of a job, if it has failed or has not run. Its JSON form is stored.
type FailedCleanup struct {
	RunID string    `json:"run"`
	Node  string    `json:"node,omitempty"`
	At    time.Time `json:"at"`
	Cause string    `json:"cause"`
	// RunFailed is set if the command has not succeeded either.
	RunFailed bool `json:"run_failed,omitempty"`
}

// failedCleanup implements "the problem ends with the next successful cleanup, or a dismissal". It may return nil.
func (e *evaluator) failedCleanup() *FailedCleanup {
	for _, run := range slices.Backward(e.Firings.Ended) {
		if run.Cleanup == nil {
			continue
		}
		if run.Cleanup.Failure == "" || e.dismissalsOn(run.Node).Find(time.Time{}, run.FinishedAt) != nil {
			return nil
		}
		return &FailedCleanup{RunID: run.ID, Node: run.Node, At: run.FinishedAt, Cause: run.Cleanup.Failure, RunFailed: !succeeded(run)}
	}
	return nil
}

func (s subject) cleanupFailed() (found []condition) {
	for host, report := range s.firingReports {
		c := report.Cleanup
		if c == nil {
			continue
		}
		at := api.At(c.At)
		f := condition{since: at, recordedAt: c.At, cause: c.Cause, noticeAt: c.At, manual: true, Condition: api.Condition{
			Kind: api.ConditionFailing, Code: api.CodeCleanup, Node: c.Node, RunID: c.RunID, At: at, Detail: failureText(c.Node, c.Cause),
			Advice: "Once you have cleaned up by hand",
		}}
		remedy := api.Remedy{Action: api.RemedyDismiss, Job: s.Name, Node: s.hostOf(host), From: at, To: at}
		if c.RunFailed { // That dismissal could cover the failure of the run too.
			f.Advice = "Clean up by hand, and the next successful cleanup ends this problem. For the output"
			remedy = api.Remedy{Action: api.RemedyLogs, Job: s.Name, Node: s.Host}
		}
		f.advise(remedy)
		found = append(found, f)
	}
	return found
}

// firingReports yields the report about the job as a whole with the name "", and then the report of each host.
func (s subject) firingReports(yield func(host string, report *FiringReport) bool) {
	if !yield("", &s.Shared) {
		return
	}
	for i := range s.Places {
		if !yield(s.Places[i].Name, &s.Places[i].FiringReport) {
			return
		}
	}
}

// notedSkips is the number of consecutive skipped firings after which status mentions a job.
const notedSkips = 10

// SkipStreak describes the firings that a job's condition has skipped since the last success. Its JSON form is stored.
type SkipStreak struct {
	Since     time.Time `json:"since,omitzero"`
	IsLong    bool      `json:"long,omitempty"`    // The last notedSkips firings were all skipped.
	IsOverdue bool      `json:"overdue,omitempty"` // The streak has lasted for longer than the job's own alertAfter.
}

// skipStreak returns the zero value unless the streak is long or overdue.
func (e *evaluator) skipStreak() (streak SkipStreak) {
	all := slices.DeleteFunc(slices.Clone(e.Firings.Skipped), func(run *history.Run) bool { return run.SkippedFiring.IsZero() })
	settled, lastRun := e.lastSettled()
	skips := endedAfter(all, settled)
	if len(skips) == 0 {
		return SkipStreak{}
	}
	streak.Since = skips[0].SkippedFiring
	if olderMayBeDropped := len(skips) == len(all) && len(e.Firings.Skipped) >= completeRuns; olderMayBeDropped {
		watched := e.latest(e.Firings.Progress.FormerSince, e.Firings.Progress.Since)
		if first := e.nextFiring(cmp.Or(settled, watched)); !first.IsZero() {
			streak.Since = timing.Earlier(streak.Since, first)
		}
	}
	streak.IsLong = len(endedAfter(skips, lastRun)) >= notedSkips
	streak.IsOverdue = e.hasSkippedTooLong(streak.Since)
	if !streak.IsLong && !streak.IsOverdue {
		return SkipStreak{}
	}
	return streak
}

// lastSettled returns the time of the newest success or dismissal, and the end of the newest run.
func (e *evaluator) lastSettled() (settled, lastRun time.Time) {
	for _, run := range e.Firings.Ended {
		lastRun = timing.Later(lastRun, run.FinishedAt)
		if succeeded(run) && !run.Trial {
			settled = timing.Later(settled, run.FinishedAt)
		}
	}
	for _, d := range e.dismissalsOn(e.Placement.Self) {
		if d.Manual {
			settled = timing.Later(settled, d.UpTo)
		}
	}
	return settled, lastRun
}

func endedAfter(runs []*history.Run, at time.Time) []*history.Run {
	return slices.DeleteFunc(slices.Clone(runs), func(run *history.Run) bool { return !run.FinishedAt.After(at) })
}

// hasSkippedTooLong implements "a job that sets alertAfter itself is overdue once if has only skipped it for that long, not
// counting pauses".
func (e *evaluator) hasSkippedTooLong(since time.Time) bool {
	limit := e.Definition.SkipLimit
	if limit == 0 {
		return false
	}
	waited := e.since(since)
	if waited >= limit && e.hasDetails() {
		waited = timeOutside(e.suspensions(), e.Clock.Adjust(since), e.now)
	}
	if waited < limit {
		e.wakeAt(e.now.Add(limit - waited))
	}
	return waited >= limit
}

func (s subject) skippedTooLong() (found []condition) {
	for host, report := range s.firingReports {
		if streak := report.Skips; streak.IsOverdue {
			detail := "no run has succeeded for longer than alertAfter: its condition (if) has skipped it since " + instantText(api.At(streak.Since))
			f := condition{since: api.At(streak.Since), noticeAt: s.Now, manual: true, inhibited: s.NoQuorum && !s.PerHost}
			f.Condition = api.Condition{Kind: api.ConditionOverdue, Code: api.CodeSkipped, Node: host, Detail: detail + s.hostText(host)}
			f.Advice, f.needsFix = "Once the condition holds", true
			f.advise(s.start(host))
			found = append(found, f)
		}
	}
	return found
}

func (s subject) keepsSkipping() *api.Condition {
	var hosts []string
	for host, report := range s.firingReports {
		if report.Skips.IsLong && !report.Skips.IsOverdue {
			hosts = append(hosts, host)
		}
	}
	if len(hosts) == 0 {
		return nil
	}
	detail := fmt.Sprintf("its condition (if) has skipped the last %d firings%s", notedSkips, s.hostText(FirstNames(hosts)))
	c := &api.Condition{Kind: api.ConditionSkipped, Detail: detail, Advice: "For the output of the condition"}
	advise(c, api.Remedy{Action: api.RemedyLogs, Job: s.Name, Node: s.Host})
	return c
}

// Notice is a problem that only a later run or a dismissal can end, and no repair.
type Notice struct {
	At     time.Time // A dismissal of the runs without a firing up to this time ends the problem.
	Reason string
}

// Notices returns the notices of a node. node is a key of the map that Undone returns.
func (v Verdict) Notices(node string) (notices []Notice) {
	for _, c := range v.conditions {
		if !c.noticeAt.IsZero() && v.subject.hostOf(c.Node) == node {
			notices = append(notices, Notice{c.noticeAt, noticeReasons[c.Code]})
		}
	}
	return notices
}

var noticeReasons = map[string]string{
	api.CodeCleanup: "only its cleanup has failed",
	api.CodeSkipped: "its condition keeps skipping it",
}
