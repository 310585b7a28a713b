// Package jobset selects jobs by their names and labels. Commands, the API, pauses, silences and the routes of alerts
// all use it, so that a selection means the same everywhere.
package jobset

import (
	"slices"
	"strings"
)

// Selection is a set of jobs. The zero value selects all jobs.
type Selection struct {
	// Patterns are names or patterns, of which a job must match one. An empty list allows every name.
	Patterns []string
	// Labels narrow the set: a job must have all of them.
	Labels map[string]string

	names []string // the Patterns that are names although they contain *; see PreferNames
}

// Parse returns the selection for names or patterns, and for labels of the form KEY=VALUE.
func Parse(patterns, labels []string) (Selection, error) {
	parsed, err := ParseLabels(labels)
	return Selection{Patterns: patterns, Labels: parsed}, err
}

// IsAll reports whether the selection has neither patterns nor labels.
func (s Selection) IsAll() bool { return len(s.Patterns)+len(s.Labels) == 0 }

// Matches reports whether the set contains the job with this name and these labels.
func (s Selection) Matches(name string, labels map[string]string) bool {
	matches := func(pattern string) bool {
		return pattern == name || Match(pattern, name) && !slices.Contains(s.names, pattern)
	}
	return (len(s.Patterns) == 0 || slices.ContainsFunc(s.Patterns, matches)) && HasLabels(labels, s.Labels)
}

// PreferNames returns a selection in which a pattern that is also the name of a job selects only that job. Otherwise a job
// named "rep*" could not be started without also starting "report". A selection with labels is returned unchanged.
func (s Selection) PreferNames(isJob func(name string) bool) Selection {
	if len(s.Labels) == 0 {
		s.names = slices.DeleteFunc(slices.Clone(s.Patterns), func(text string) bool { return !IsPattern(text) || !isJob(text) })
	}
	return s
}

// HasOnlyNames reports whether the selection has neither patterns nor labels.
func (s Selection) HasOnlyNames() bool {
	isPattern := func(text string) bool { return IsPattern(text) && !slices.Contains(s.names, text) }
	return len(s.Labels) == 0 && !slices.ContainsFunc(s.Patterns, isPattern)
}

// IsPattern reports whether text can match more than one name.
func IsPattern(text string) bool { return strings.Contains(text, "*") }

// Match reports whether a job name matches a pattern, in which each * stands for any text.
func Match(pattern, name string) bool {
	part, pattern, more := strings.Cut(pattern, "*")
	if !more {
		return part == name
	}
	rest, ok := strings.CutPrefix(name, part)
	for ok {
		part, pattern, more = strings.Cut(pattern, "*")
		if !more {
			return strings.HasSuffix(rest, part)
		}
		_, rest, ok = strings.Cut(rest, part)
	}
	return false
}

// MatchAny reports whether a job name matches one of the patterns.
func MatchAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return Match(pattern, name) })
}
