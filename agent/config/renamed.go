package config

import (
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// checkRenames checks that each former name is free, and that only one job claims it.
func (jr *jobReader) checkRenames(raw []rawJob, byName map[string]*rawJob) {
	claimed := make(map[string]*tree.Node)
	for _, r := range raw {
		former := r.job.RenamedFrom
		if former == "" {
			continue
		}
		n := r.own.Get("renamedFrom")
		refuse := func(message, hint string) {
			jr.Add(n.Pos, Diagnostic{Severity: Error, Job: r.job.Name, Key: "renamedFrom", Message: message, Hint: hint})
		}
		switch other := byName[former]; {
		case former == r.job.Name:
			refuse(tree.Spell(n, "renamedFrom")+" is the job's present name", "write the name that the job had before, or remove the key")
		case other != nil:
			refuse("the job "+diag.Quote(former)+" still exists at "+fileLine(other.own.Get("name").Pos), "remove that job, or remove "+tree.Spell(n, "renamedFrom"))
		case claimed[former] != nil:
			refuse("a different job is already renamed from "+diag.Quote(former)+" at "+fileLine(claimed[former].Pos), "keep the key in only one of the jobs")
		default:
			claimed[former] = n
		}
	}
}

// RenameMovesFirings reports whether a job has an H that its former name resolves differently.
func RenameMovesFirings(job *jobspec.Job) bool {
	return job.RenamedFrom != "" && len(job.After) == 0 && literalSchedule(job, job.RenamedFrom) != literalSchedule(job, job.Name)
}

// MovedFirings returns the error for a new rename of which RenameMovesFirings is true. Whether a rename is new depends on
// what the agent has run, so loading the files does not report it.
func (d Definition) MovedFirings() Diagnostic {
	return Diagnostic{
		Severity: Error, File: d.Origin.File, Line: d.Origin.Line, Job: d.Job.Name, Key: "renamedFrom",
		Message: "H depends on the job's name, so this rename would move the firings, and the job could run twice in one period",
		Hint:    "to keep its times, write schedule: " + literalSchedule(d.Job, d.Job.RenamedFrom),
	}
}

// literalSchedule returns a job's schedule as a value in a file, with each H resolved for a name.
func literalSchedule(job *jobspec.Job, name string) string {
	lines := lists.Map(strings.Split(job.ScheduleText, schedule.Separator), func(line string) string { return strconv.Quote(ResolveHashed(line, name)) })
	if len(lines) == 1 {
		return lines[0]
	}
	return "[" + strings.Join(lines, ", ") + "]"
}
