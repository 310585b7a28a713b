package jobset

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
)

// UnknownError means that a selection contains a name or a label that no job has. One of its fields is set.
type UnknownError struct {
	Name  string
	Label string // KEY=VALUE
}

func (e *UnknownError) Error() string {
	if e.Label != "" {
		return fmt.Sprintf("no job has the label %q", e.Label)
	}
	return fmt.Sprintf("no job matches %q", e.Name)
}

// Check compares a selection with the names and labels of the existing jobs. An unknown name or label is probably a typing
// mistake, and causes an *UnknownError. A pattern without a match only causes a warning, because its jobs may be added
// later. The warning is also returned with an error.
func (s Selection) Check(jobs iter.Seq2[string, map[string]string]) (warning string, err error) {
	unknownNames := slices.DeleteFunc(slices.Clone(s.Patterns), IsPattern)
	unknownLabels := maps.Clone(s.Labels)
	unmatched := slices.Clone(s.Patterns)
	if len(unmatched) == 0 && len(s.Labels) > 0 {
		unmatched = []string{"*"}
	}
	for name, labels := range jobs {
		unknownNames = slices.DeleteFunc(unknownNames, func(unknown string) bool { return unknown == name })
		maps.DeleteFunc(unknownLabels, func(key, value string) bool { return labels[key] == value })
		unmatched = slices.DeleteFunc(unmatched, func(pattern string) bool { return Target{pattern, s.Labels}.Matches(name, labels) })
	}
	if len(unmatched) > 0 {
		warning = "no job matches " + Target{strings.Join(unmatched, " or "), s.Labels}.Text()
	}
	switch {
	case len(unknownNames) > 0:
		return warning, &UnknownError{Name: unknownNames[0]}
	case len(unknownLabels) > 0:
		return warning, &UnknownError{Label: Pairs(unknownLabels)[0]}
	}
	return warning, nil
}
