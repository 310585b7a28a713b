package config

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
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
	return job, l.result(tree.Pos{})
}

// trialJob checks the given keys and returns them as the mapping of a job.
func trialJob(out *collector, given []Given) *tree.Node {
	job, fields := tree.MappingOf(tree.Pos{}), tree.MappingOf(tree.Pos{})
	for _, g := range given {
		// Each value is a separate source, so that an error can point into it. A schedule has no secret to scan for.
		src := &tree.Source{Name: g.Key, Path: g.Key, Text: []byte(g.Text), Info: &sourceInfo{scanned: true}}
		e := tree.TextEntry(g.Key, tree.Pos{Src: src, Line: 1, Column: 1}, g.Text)
		switch {
		case job.Get(g.Key) != nil || fields.Get(g.Key) != nil:
			out.Fail(e.Pos, g.Key, g.Key+" is given twice", "keep one of them")
		case slices.Contains(scheduleFields, g.Key):
			fields.Pos = cmp.Or(fields.Pos, e.Pos)
			fields.Set(e)
		case slices.Contains(trialKeys, g.Key):
			checker{out, e.Pos.Src, []step{{key: g.Key}}}.check(e.Value, jobKeys.key(g.Key))
			if g.Key == "schedule" && strings.Contains(g.Text, ";") {
				e.Value = splitSchedules(e.Value)
			}
			job.Set(e)
		default:
			hint := "valid keys: " + diag.AndList(trialKeys) + ", or instead of schedule " + diag.AndList(scheduleFields)
			out.Fail(tree.Pos{}, "", "unknown schedule key "+diag.Quote(g.Key), diag.DidYouMean(g.Key, slices.Concat(trialKeys, scheduleFields), hint))
		}
	}
	switch line := job.Get("schedule"); {
	case line != nil && len(fields.Entries) > 0:
		out.Fail(fields.Pos, fields.Entries[0].Key, fields.Entries[0].Key+" cannot be combined with schedule", "keep either the schedule or its individual fields")
	case len(fields.Entries) > 0:
		job.Set(tree.Entry{Key: "schedule", Pos: fields.Pos, Value: fields})
	case line == nil && out.ErrorCount() == 0:
		out.Fail(tree.Pos{}, "schedule", "no schedule is given", `write five fields, such as "0 3 * * *" for every day at 03:00, or a macro such as "@daily"`)
	}
	return job
}

// splitSchedules turns the text that the API shows for several schedules into their list.
func splitSchedules(n *tree.Node) *tree.Node {
	out, at := &tree.Node{Kind: tree.List, Pos: n.Pos}, n.Pos
	for _, part := range strings.SplitN(n.Text, ";", schedule.MaxUnion+1) {
		text := strings.TrimSpace(part)
		out.Items = append(out.Items, &tree.Node{Pos: at.Moved(strings.Index(part, text)), Text: text})
		at = at.Moved(utf8.RuneCountInString(part) + 1)
	}
	return out
}
