package config

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/report"
)

// OnProblem is the onProblem section.
type OnProblem struct {
	Hooks       *report.Hooks // never nil
	RemindAfter time.Duration // at least a minute; 0: never
	Except      []string      // patterns of job names
}

// readOnProblem reads the section, which may be nil. It returns nil if there are no receivers.
func readOnProblem(d *decoder, section *node) *OnProblem {
	if !section.is(mapping) {
		return nil
	}
	errorsBefore := d.errors
	p := decoded[OnProblem](d, section, fileKeys.key("onProblem"), "onProblem.")
	p.Hooks = d.hooks("onProblem", section)
	if p.Hooks != nil {
		return p
	}
	if d.errors == errorsBefore {
		d.warn(section.pos, "onProblem", spell(section, "onProblem")+" has no receiver, so nothing is sent", "add one to its report, such as slack or mail")
	}
	return nil
}

// noteUnreportedCrontabs points to onProblem if the defaults in the file with the crontabs section look as if they
// reported on its entries. Only their mail server is used for those.
func noteUnreportedCrontabs(c *collector, defaults *node) {
	unused := func(receiver entry) bool { return receiver.key != "mail" && receiver.key != "group" }
	for _, hook := range defaults.members() {
		if slices.ContainsFunc(hook.value.get("report").members(), unused) {
			c.note(hook.pos, "defaults."+hook.key, "defaults do not apply to the entries of crontabs, so this report is not sent for them",
				"the top-level setting "+spell(hook.value, "onProblem")+" reports on all jobs and crontab entries")
			return
		}
	}
}
