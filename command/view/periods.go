package view

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/shell"
)

// TargetOf returns the jobs of a pause or a silence.
func TargetOf(pattern string, labels api.Labels) jobset.Target {
	return jobset.Target{Pattern: pattern, Labels: labels.Map()}
}

// MatchText names the jobs of a pause.
func MatchText(target jobset.Target) string {
	if target.Pattern == "*" {
		return "all jobs" + strings.TrimPrefix(target.Text(), "*")
	}
	return "the jobs that match " + target.Text()
}

// PeriodSubject returns a text such as "pause of all jobs".
func PeriodSubject(p *api.PlannedPeriod) string {
	if p.Kind == api.PlannedSilence {
		return "silence of " + SilenceSubject(silenceOf(p))
	}
	return "pause of " + cmp.Or(p.Job, MatchText(TargetOf(p.Match, p.Labels)))
}

// silenceOf returns the subject of a planned silence.
func silenceOf(p *api.PlannedPeriod) api.Silence {
	return api.Silence{Match: p.Match, Labels: p.Labels, Node: p.Node}
}

// WithdrawLine returns the command line that withdraws a period.
func WithdrawLine(p *api.PlannedPeriod) string {
	from := []string{"-from", p.From.UTC().Format(time.RFC3339)}
	if p.Kind == api.PlannedSilence {
		return UnsilenceLine(silenceOf(p), from...)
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

// SilenceSubject names what a silence covers.
func SilenceSubject(s api.Silence) string {
	if s.Match == "" {
		return "node " + s.Node
	}
	return TargetOf(s.Match, s.Labels).Text() + render.Prefixed(" on ", s.Node)
}

// UnsilenceLine returns the command line that ends a silence.
func UnsilenceLine(s api.Silence, options ...string) string {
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
