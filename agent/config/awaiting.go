package config

import (
	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
)

// A host's own job may use a limit of the applied files, or follow one of their jobs. Without an applied version, such
// a reference disables the job instead of being an error: only a running agent can fetch that version, and the host's
// settings must load even if the version does not.

// awaitVersion disables a job until a version is applied. unknown describes the reference at the position.
func (jr *jobReader) awaitVersion(r *rawJob, at tree.Pos, key, unknown string) {
	reason := unknown + ", and no applied version is loaded"
	jr.Add(at, Diagnostic{
		Severity: Warning, Job: r.job.Name, Key: key, Ignored: r.job.Enabled,
		Message: reason + ": the job is disabled",
		Hint:    "check the spelling of the name; if the name is defined in the applied files, this warning goes away once they are loaded",
	})
	if r.job.Enabled {
		r.job.Enabled = false
		r.job.DisabledReason = reason
		jr.cfg.lackingFile = append(jr.cfg.lackingFile, r.job)
	}
}

// detach disables a step whose chain lacks the job named missing, and makes it a job of its own without firings.
func (c *chains) detach(r *rawJob, missing string) {
	c.awaitVersion(r, r.own.Get("after").Pos, "after", "its chain refers to the unknown job "+diag.Quote(missing))
	c.detached[r] = missing
	r.job.After = nil
	r.job.ScheduleText = "manual"
	r.job.Schedule, _ = c.schedules.parse(r.job.ScheduleText, c.defaultJob.DayMatch) // the text is valid
}
