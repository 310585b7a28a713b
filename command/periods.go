package command

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/shell"
)

// targetOf returns the jobs of a pause or a silence.
func targetOf(pattern string, labels api.Labels) jobset.Target {
	return jobset.Target{Pattern: pattern, Labels: labels.Map()}
}

// matchText names the jobs of a pause.
func matchText(target jobset.Target) string {
	if target.Pattern == "*" {
		return "all jobs" + strings.TrimPrefix(target.Text(), "*")
	}
	return "the jobs that match " + target.Text()
}

// periodSubject returns a text such as "pause of all jobs".
func periodSubject(p *api.PlannedPeriod) string {
	if p.Kind == api.PlannedSilence {
		return "silence of " + silenceSubject(silenceOf(p))
	}
	return "pause of " + cmp.Or(p.Job, matchText(targetOf(p.Match, p.Labels)))
}

// silenceOf returns the subject of a planned silence.
func silenceOf(p *api.PlannedPeriod) api.Silence {
	return api.Silence{Match: p.Match, Labels: p.Labels, Node: p.Node}
}

// withdrawLine returns the command line that withdraws a period.
func withdrawLine(p *api.PlannedPeriod) string {
	from := []string{"-from", p.From.UTC().Format(time.RFC3339)}
	if p.Kind == api.PlannedSilence {
		return unsilenceLine(silenceOf(p), from...)
	}
	subject := []string{p.Job}
	switch {
	case p.Match == "*" && !p.Labels.IsZero():
		subject = nil
	case p.Match == "*":
		subject = []string{"-all"}
	case p.Match != "":
		subject = []string{"-match", p.Match}
	case strings.HasPrefix(p.Job, "-"):
		subject = []string{"--", p.Job}
	}
	return shell.Join(slices.Concat([]string{"yacron2", "resume"}, from, jobset.Options(p.Labels.Map()), subject)...)
}

// silenceSubject names what a silence covers.
func silenceSubject(s api.Silence) string {
	if s.Match == "" {
		return "node " + s.Node
	}
	return targetOf(s.Match, s.Labels).Text() + prefixed(" on ", s.Node)
}

// unsilenceLine returns the command line that ends a silence.
func unsilenceLine(s api.Silence, options ...string) string {
	words := append([]string{"yacron2", "unsilence"}, options...)
	if s.Node != "" {
		words = append(words, "-node", s.Node)
	}
	words = append(words, jobset.Options(s.Labels.Map())...)
	if strings.HasPrefix(s.Match, "-") {
		words = append(words, "--")
	}
	if isImplied := s.Match == "*" && !s.Labels.IsZero(); s.Match != "" && !isImplied {
		words = append(words, s.Match)
	}
	return shell.Join(words...)
}
