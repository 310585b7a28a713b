package config

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// trialKeys are the job keys that define a schedule.
var trialKeys = []string{"schedule", "timezone", "utc", "dayMatch"}

// Given is a key and its value, as entered by the user.
type Given struct{ Key, Text string }

// Try parses a schedule as Load does. It accepts schedule or the keys of its map form, and timezone,
// utc and dayMatch. Only Schedule, ScheduleText, DayMatch, UTC, Timezone and Location of the result
// are meaningful; it is nil if and only if there are errors. The File of a diagnostic is the affected
// key. A nil host is the local machine.
func Try(given []Given, host Host) (*jobspec.Job, Diagnostics) {
	l := newLoader(Sources{Host: host})
	var job *jobspec.Job
	if n := trialJob(l.collector, given); l.ErrorCount() == 0 {
		job = l.jobs.build(&rawJob{own: n})
	}
	if l.ErrorCount() > 0 {
		job = nil
	}
	return job, l.result(pos{})
}

// trialJob checks the given keys and returns them as the mapping of a job.
func trialJob(out *collector, given []Given) *node {
	job, fields := mappingOf(pos{}), mappingOf(pos{})
	for _, g := range given {
		// Each value is a separate source, so that an error can point into it. A schedule has no secret to scan for.
		src := &source{name: g.Key, path: g.Key, text: []byte(g.Text), info: &sourceInfo{scanned: true}}
		e := textEntry(g.Key, pos{src, 1, 1}, g.Text)
		switch {
		case job.get(g.Key) != nil || fields.get(g.Key) != nil:
			out.fail(e.pos, g.Key, g.Key+" is given twice", "keep one of them")
		case slices.Contains(scheduleFields, g.Key):
			fields.pos = cmp.Or(fields.pos, e.pos)
			fields.set(e)
		case slices.Contains(trialKeys, g.Key):
			checker{out, e.pos.src, []step{{key: g.Key}}}.check(e.value, jobKeys.key(g.Key))
			if g.Key == "schedule" && strings.Contains(g.Text, ";") {
				e.value = splitSchedules(e.value)
			}
			job.set(e)
		default:
			hint := "valid keys: " + andList(trialKeys) + ", or instead of schedule " + andList(scheduleFields)
			out.fail(pos{}, "", "unknown schedule key "+quote(g.Key), didYouMean(g.Key, slices.Concat(trialKeys, scheduleFields), hint))
		}
	}
	switch line := job.get("schedule"); {
	case line != nil && len(fields.entries) > 0:
		out.fail(fields.pos, fields.entries[0].key, fields.entries[0].key+" cannot be combined with schedule", "keep either the schedule or its individual fields")
	case len(fields.entries) > 0:
		job.set(entry{"schedule", fields.pos, fields})
	case line == nil && out.ErrorCount() == 0:
		out.fail(pos{}, "schedule", "no schedule is given", `write five fields, such as "0 3 * * *" for every day at 03:00, or a macro such as "@daily"`)
	}
	return job
}

// splitSchedules turns the text that the API shows for several schedules into their list.
func splitSchedules(n *node) *node {
	out, at := &node{kind: list, pos: n.pos}, n.pos
	for _, part := range strings.SplitN(n.text, ";", schedule.MaxUnion+1) {
		text := strings.TrimSpace(part)
		out.items = append(out.items, &node{pos: at.moved(strings.Index(part, text)), text: text})
		at = at.moved(utf8.RuneCountInString(part) + 1)
	}
	return out
}
