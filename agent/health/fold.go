package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
)

// This file combines the problems of several hosts for onProblem.fold.

// outageCodes are the codes of the firings that a host misses while its agent is down, suspended or stalled.
var outageCodes = []string{api.Down, scheduler.CodeLate, scheduler.CodeSuperseded}

// FoldKey returns a key that is equal for the problems that probably have one cause. It returns "" for a problem that
// is never folded.
func (p *Problem) FoldKey() string {
	switch {
	case p.Code == api.CodeMemberMissing, p.Code == api.CodeMemberRemoved:
		return Key(p.Kind, "", p.Code)
	case p.Job == "", p.Node == "", !p.PerHost:
		return ""
	case p.Kind == api.ConditionMissed && slices.Contains(outageCodes, p.Code):
		return Key(p.Kind, "", api.Down)
	case p.Kind == api.ConditionFailing && (p.Code == api.CodeInterrupted || p.Code == api.OutcomeLost):
		return Key(p.Kind, "", api.CodeInterrupted) // The cause is the host, and not the job.
	case p.Kind == api.ConditionOverdue:
		return Key(p.Kind, p.Job, boundedPart(p.Code))
	}
	return Key(p.Kind, p.Job, "")
}

// Fold returns one problem that describes several with the same FoldKey. The list of current problems must not be empty.
// The resolved problems are only mentioned.
func Fold(key string, current, resolved []Problem) Problem {
	typical, alike := mostCommon(current)
	folded := typical
	folded.Key = key

	var jobs, blocked []string
	for _, p := range current {
		jobs = append(jobs, p.Job)
		blocked = append(blocked, p.Jobs...)
	}
	jobs = distinct(jobs)
	folded.Jobs = distinct(blocked)
	folded.Hosts = hostsOf(current)

	var summary []string
	if len(folded.Hosts) > 1 {
		folded.Node, folded.HostJob = "", false
		folded.FoldedHosts = len(folded.Hosts)
		summary = append(summary, namesText(folded.Hosts, "host"))
	}
	if len(jobs) > 1 {
		folded.Job, folded.RunID = "", ""
		folded.Cause = typical.Job + " " + typical.Cause
		summary = append(summary, namesText(jobs, "job"))
	}
	if len(summary) > 0 {
		folded.Cause = fmt.Sprintf("%s. The most common cause (%d of %d): %s", strings.Join(summary, "; "), alike, len(current), folded.Cause)
	}
	if len(resolved) > 0 {
		folded.Cause += ". Resolved on " + namesText(hostsOf(resolved), "host")
	}
	return folded
}

// mostCommon returns the first problem with the most common error, and how many problems have that error.
func mostCommon(problems []Problem) (typical Problem, alike int) {
	counts := make(map[string]int)
	for i := range problems {
		counts[problems[i].errorText()]++
	}
	for _, p := range problems {
		if count := counts[p.errorText()]; count > alike {
			typical, alike = p, count
		}
	}
	return typical, alike
}

// errorText returns the cause and the last error line of a problem, without the name of its host.
func (p *Problem) errorText() string {
	text := p.Cause
	if n := len(p.LastLines); n > 0 {
		text += "\n" + p.LastLines[n-1]
	}
	return strings.ReplaceAll(text, cmp.Or(p.Node, "\n"), "")
}

func hostsOf(problems []Problem) (hosts []string) {
	for _, p := range problems {
		hosts = append(hosts, p.Node)
	}
	return distinct(hosts)
}
