package deploy

import (
	"context"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// This file finds the pauses, silences and problems that end when a plan removes the name or a label of a job.

// jobMarks are the pauses, silences and problems of a job.
type jobMarks struct {
	Pauses   []api.Pause         `json:"pauses,omitempty"`
	Silences []api.Silence       `json:"silences,omitempty"`
	Planned  []api.PlannedPeriod `json:"planned,omitempty"`  // those that have not begun
	Problems []string            `json:"problems,omitempty"` // the kinds of the conditions
}

// addEnds asks the agent about the jobs that a plan removes or relabels. It records what ends with them, and warns of their runs.
func addEnds(ctx context.Context, c *base.Command, p *Plan, current *api.Definitions, next []config.Definition) {
	vanishing := vanishingJobs(p, current, next)
	if len(vanishing) == 0 {
		return
	}
	jobs, err := c.Client.AllNodes().QueryJobs(ctx, api.JobQuery{Host: p.Node, Brief: true})
	if err != nil {
		c.Warnf("the plan does not list the pauses and problems that it ends: %v", err)
		return
	}
	silences, err := c.Client.Silences(ctx)
	if err != nil {
		c.Warnf("the plan does not list the silences that it ends: %v", err)
	}

	planned := lookup.LaterPeriods(ctx, c)
	nextJobs := make(map[string]*jobspec.Job, len(next))
	for _, d := range next {
		nextJobs[d.Job.Name] = d.Job
	}
	added := lists.Map(p.namesWith(actionAdd), func(name string) *jobspec.Job { return nextJobs[name] })
	var running []string
	for _, j := range jobs {
		change := vanishing[j.Name]
		if change == nil {
			continue
		}
		marks := marksOf(&j, silences, planned)
		switch {
		case change.RenamedTo != "":
			change.Keeps, change.Ends = marks.splitByLabels(nextJobs[change.RenamedTo].Labels)
		case change.Action == actionRemove:
			change.Ends = marks.lostTo(added...)
			if j.Running {
				running = append(running, j.Name)
			}
		case change.Unless != "": // A different crontab entry has taken the name.
			change.Ends = marks.lostTo(nextJobs[j.Name])
		default:
			_, change.Ends = marks.splitByLabels(nextJobs[j.Name].Labels)
		}
	}
	if len(running) > 0 {
		c.Warnf("removing a job does not end its runs, and these jobs are running: %s", render.Names(running, render.ManyMembers))
	}
}

// vanishingJobs returns the changes that remove the name of a job, or edit its labels, by name. A crontab entry is named
// after its line number, and its marks follow its command, so an entry vanishes if its file no longer contains the command.
func vanishingJobs(p *Plan, current *api.Definitions, next []config.Definition) map[string]*jobChange {
	crontabs := make(map[string]map[string]bool) // the commands in each file
	for _, d := range next {
		if d.Job.Entry == nil {
			continue
		}
		file := crontabOf(d.Job.Name)
		if crontabs[file] == nil {
			crontabs[file] = make(map[string]bool)
		}
		i := slices.IndexFunc(d.Settings, func(s config.Setting) bool { return s.Key == "command" })
		crontabs[file][d.Settings[i].Text] = true
	}

	vanishing := make(map[string]*jobChange)
	for _, d := range current.Jobs {
		change := p.changeOf(d.Name)
		if change == nil {
			continue
		}
		commands, isEntry := crontabs[crontabOf(d.Name)]
		isRelabelled := slices.ContainsFunc(change.Keys, func(k keyChange) bool { return strings.HasPrefix(k.Key, "labels") })
		switch {
		case change.RenamedTo != "":
		case isEntry && commands[valueOf(d, "command")]:
			continue
		case isEntry:
			change.Unless = "an edited line succeeds this crontab entry"
		case change.Action != actionRemove && !isRelabelled:
			continue
		}
		vanishing[d.Name] = change
	}
	return vanishing
}

// crontabOf returns the name of a crontab entry without its line number, or "" for a name of a different form.
func crontabOf(job string) string {
	if file := strings.TrimRight(job, "0123456789"); strings.HasSuffix(file, ":") {
		return file
	}
	return ""
}

// valueOf returns the text of a key, or "" if the job does not set the key.
func valueOf(d api.Definition, key string) string {
	for _, v := range d.Values {
		if v.Key == key {
			return v.Text
		}
	}
	return ""
}

// marksOf returns the marks of a job.
func marksOf(j *api.Job, silences []api.Silence, planned []api.PlannedPeriod) jobMarks {
	matches := func(pattern string, labels api.Labels) bool {
		return view.TargetOf(pattern, labels).Matches(j.Name, j.Labels)
	}
	m := jobMarks{Pauses: slices.Clone(j.PausedOn)}
	if j.Paused != nil && (j.Paused.Everywhere || len(j.PausedOn) == 0) { // otherwise PausedOn includes it
		m.Pauses = append(m.Pauses, *j.Paused)
	}
	for _, s := range silences {
		if matches(s.Match, s.Labels) {
			m.Silences = append(m.Silences, s)
		}
	}
	for _, p := range planned {
		if p.Job == j.Name || matches(p.Match, p.Labels) {
			m.Planned = append(m.Planned, p)
		}
	}
	for _, condition := range view.HealthOf(j).Conditions {
		if condition.IsProblem() {
			m.Problems = append(m.Problems, condition.Kind)
		}
	}
	return m
}

// lostTo returns the marks that a job loses if one of the added jobs replaces it. A pattern stays in force, so its
// pause or silence is only lost if an added job does not match.
func (m jobMarks) lostTo(added ...*jobspec.Job) jobMarks {
	return m.without(func(pattern string, labels api.Labels) bool {
		escapes := func(j *jobspec.Job) bool { return !view.TargetOf(pattern, labels).Matches(j.Name, j.Labels) }
		return strings.Contains(pattern, "*") && !slices.ContainsFunc(added, escapes)
	})
}

// splitByLabels returns the marks that a job keeps and loses when it gets the given labels.
func (m jobMarks) splitByLabels(next map[string]string) (kept, lost jobMarks) {
	stays := func(_ string, labels api.Labels) bool { return view.TargetOf("*", labels).Matches("", next) }
	lost = m.without(stays)
	lost.Problems = nil
	return m.without(func(pattern string, labels api.Labels) bool { return !stays(pattern, labels) }), lost
}

// without removes the pauses and silences whose patterns and labels pass a test.
func (m jobMarks) without(test func(pattern string, labels api.Labels) bool) jobMarks {
	m.Pauses = slices.DeleteFunc(slices.Clone(m.Pauses), func(p api.Pause) bool { return test(p.Match, p.Labels) })
	m.Silences = slices.DeleteFunc(slices.Clone(m.Silences), func(s api.Silence) bool { return test(s.Match, s.Labels) })
	m.Planned = slices.DeleteFunc(slices.Clone(m.Planned), func(p api.PlannedPeriod) bool { return test(p.Match, p.Labels) })
	return m
}

// IsZero reports whether there are no marks, so that JSON omits them.
func (m jobMarks) IsZero() bool {
	return len(m.Pauses)+len(m.Silences)+len(m.Planned)+len(m.Problems) == 0
}

// texts describes each mark.
func (m jobMarks) texts() (texts []string) {
	for _, p := range m.Pauses {
		texts = append(texts, "its pause "+health.PauseText(&p))
	}
	for _, s := range m.Silences {
		texts = append(texts, "its silence ("+view.SilenceSubject(s)+") until "+render.Instant(s.Until)+render.Prefixed(" by ", s.By)+render.Prefixed(": ", s.Note))
	}
	for _, p := range m.Planned {
		texts = append(texts, "its planned "+p.Kind+" from "+render.Instant(p.From)+" until "+render.Instant(p.Until)+render.Prefixed(" by ", p.By)+render.Prefixed(": ", p.Note))
	}
	for _, kind := range m.Problems {
		texts = append(texts, "its problem ("+kind+")")
	}
	return texts
}

func printMarks(e base.Env, verb string, marks jobMarks, unless string) {
	for _, text := range marks.texts() {
		e.Printf("    %s %s\n", verb, render.Plain(text+render.Prefixed(", unless ", unless)))
	}
}
