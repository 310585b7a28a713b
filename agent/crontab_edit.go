package agent

import (
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/scheduler/history"
)

// crontabWarnings tells the user which pauses and problems an edit of a crontab has ended, and what the agent has
// passed to an entry that may be unrelated.
func crontabWarnings(edit history.CrontabEdit, now time.Time) config.Diagnostics {
	warnings := removedPauses(edit.LostPauses).warnings(now)
	for _, job := range edit.LostFailures {
		warnings = append(warnings, config.Diagnostic{
			Severity: config.Warning, Job: job, Hint: "if you have only edited the entry, run it to check that it works now",
			Message: "this crontab entry counts as a new job, so the failure of the earlier entry with this name is no longer reported",
		})
	}
	for _, guess := range edit.Guesses {
		var inherited []string
		hint := "if the two entries are unrelated, check whether the removed entry has left work undone"
		if guess.Pause {
			inherited = append(inherited, "the pause")
			hint = "if the two entries are unrelated, resume this entry"
		}
		if guess.Failure {
			inherited = append(inherited, "the last failure")
		}
		if guess.Run {
			inherited = append(inherited, "the run in progress")
		}
		warnings = append(warnings, config.Diagnostic{
			Severity: config.Warning, Job: guess.Job, Hint: hint,
			Message: "this crontab entry has taken over " + strings.Join(inherited, " and ") +
				" of a removed entry with the same schedule and program, but a different command",
		})
	}
	return warnings
}
