package agent

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// removedPauses holds the pauses whose jobs were removed or renamed by the last change of the jobs. The work of such a
// job often continues under a new name, to which the pause does not apply.
type removedPauses []history.Pause

// findRemovedPauses must be called before the new jobs are put into effect.
func findRemovedPauses(db *history.DB, before, after []*jobspec.Job, now time.Time) (removed removedPauses) {
	for _, old := range before {
		pause, _ := db.Pause(old.Name)
		if !pause.Active(now) || pause.Pattern || old.Crontab != nil { // crontabWarnings covers the machine's crontabs.
			continue
		}
		if !slices.ContainsFunc(after, func(job *jobspec.Job) bool { return inheritsPause(job, old, pause) }) {
			removed = append(removed, pause)
		}
	}
	return removed
}

// inheritsPause reports whether the pause of a job from the old configuration will apply to a job of the new one.
func inheritsPause(job, old *jobspec.Job, pause history.Pause) bool {
	if pause.EntryID != "" {
		return job.EntryID == pause.EntryID
	}
	return job.Name == old.Name
}

// withoutInherited drops the pauses that renamed jobs and edited crontab entries have taken over. It must be called after
// the new jobs were put into effect.
func (r removedPauses) withoutInherited(db *history.DB) removedPauses {
	return slices.DeleteFunc(r, func(pause history.Pause) bool {
		unused, _ := db.Pause(pause.EntryID) // A pause without an entry is stored under the entry's ID.
		return unused.EntryID != pause.EntryID || db.Names().Present(pause.Job, 0) != pause.Job
	})
}

// sameIdentities reports whether two lists have the same job names, and the same crontab entries under these names.
func sameIdentities(before, after []*jobspec.Job) bool {
	return slices.EqualFunc(before, after, func(a, b *jobspec.Job) bool { return a.Name == b.Name && a.EntryID == b.EntryID })
}

// warnings returns a warning for each pause that would still be in effect.
func (r removedPauses) warnings(now time.Time) (warnings config.Diagnostics) {
	for _, pause := range r {
		if !pause.Active(now) {
			continue
		}
		change := "was removed, or renamed without renamedFrom"
		if pause.EntryID != "" {
			change = "was removed, or its command has changed"
		}
		warnings = append(warnings, config.Diagnostic{
			Severity: config.Warning, Job: pause.Job,
			Message: "this paused job " + change + ", so the pause no longer applies",
			Hint:    "if a job has taken its place and must not run, pause that job",
		})
	}
	return warnings
}
