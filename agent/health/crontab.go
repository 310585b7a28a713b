package health

import (
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
)

// isOfOtherEntry reports whether a record belongs to a different crontab entry, which had the job's name before an edit.
func (e *evaluator) isOfOtherEntry(entryID string) bool {
	return !e.Entry.Remote && history.IsOtherEntry(entryID, e.Definition.EntryID)
}

// failureAdvice returns the advice for a failed run. Cron ignores exit codes, so many healthy crontab entries exit with 1
// and print nothing, for example after a test or a grep. The advice for such a run says how to accept the exit code.
func (s subject) failureAdvice(run *api.Run) string {
	const ifNormal = "If exit code 1 is normal for this entry, "
	silentExit := run.Outcome == api.OutcomeFailure && run.ExitCode != nil && *run.ExitCode == 1 && run.OutputLines == 0
	switch {
	case silentExit && s.Definition.Crontab != nil:
		return ifNormal + "add it to failsWhen.exceptCodes in crontabs.overrides. " + afterFix
	case silentExit && s.Definition.EntryID != "":
		return ifNormal + "append `|| [ $? = 1 ]` to its command. " + afterFix
	}
	return afterFix
}
