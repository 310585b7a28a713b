package health

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/shell"
	"github.com/yacron2/yacron2/scheduler/history"
)

// mayBeReassigned reports whether a problem that was reported under the job's name may have belonged to a different
// crontab entry. A success then says nothing about that problem.
func (e *evaluator) mayBeReassigned() bool {
	if !e.IsConfiguredEntry {
		return false
	}
	for _, run := range slices.Backward(e.Runs) {
		if hasMoved := run.Job != e.Entry.Name; hasMoved || !succeeded(run) {
			return hasMoved
		}
	}
	return true
}

// overlapsEarlierRun reports whether a run started while an earlier run was in progress on the same host.
func (e *evaluator) overlapsEarlierRun(run *history.Run) bool {
	isRunning := func(other api.RunningRun) bool {
		return other.Node == run.Node && other.StartedAt.Before(run.StartedAt)
	}
	wasRunning := func(other *history.Run) bool {
		return other.Node == run.Node && other.StartedAt.Before(run.StartedAt) && other.FinishedAt.After(run.StartedAt)
	}
	return slices.ContainsFunc(e.Entry.RunningOn, isRunning) || slices.ContainsFunc(e.Runs, wasRunning)
}

// failureAdvice returns the advice for a failed run. Cron ignores exit codes, so many healthy crontab entries exit with 1
// and print nothing, for example after a test or a grep. The advice for such a run says how to accept the exit code.
// flock -n also exits with 1, but accepting that code would hide the crashes of the program behind the lock.
func (s subject) failureAdvice(run *Failure) string {
	const ifNormal = "If exit code 1 is normal for this entry, "
	const ifLocked = "An earlier run was still in progress. If that run held a lock, "
	mayBeLocked := run.Overlaps
	silentExit := run.Outcome == api.OutcomeFailure && run.ExitCode != nil && *run.ExitCode == 1 && run.OutputLines == 0
	switch {
	case mayBeLocked && s.Definition.InMachineCrontab:
		return ifLocked + "set overlap: skip in crontabs.overrides. " + afterFix
	case mayBeLocked && s.IsConfiguredEntry:
		return ifLocked + "turn the entry into a job with overlap: skip. " + afterFix
	case silentExit && s.Definition.InMachineCrontab:
		return ifNormal + "add it to failsWhen.exceptCodes in crontabs.overrides. " + afterFix
	case silentExit && s.IsConfiguredEntry:
		return ifNormal + "append `|| [ $? = 1 ]` to its command. " + afterFix
	}
	return afterFix
}

// FailureOfRemovedJob returns the message about a run that has failed after its job was removed or renamed.
func FailureOfRemovedJob(run *history.Run) Problem {
	causes := slices.DeleteFunc([]string{run.Cause(), run.CleanupFailure()}, func(cause string) bool { return cause == "" })
	return Problem{Past: true, HostJob: run.HostJob, Hosts: []string{run.Node}, PerHost: run.Holder == 0, OpenProblem: api.OpenProblem{
		Key: Key(api.ConditionFailing, run.Job, run.Node, run.ID), Kind: api.ConditionFailing, Code: api.CodeJobRemoved,
		Job: run.Job, Node: run.Node, RunID: run.ID, Since: api.At(run.FinishedAt),
		Cause:  failureText(run.Node, strings.Join(causes, "; ")) + "; the job was removed or renamed during the run",
		Repair: "To see the run: yacron2 runs " + shell.Join("-job="+run.Job),
	}}
}
