package jobset

import (
	"net/url"
	"strings"
)

// Target is the jobs of one pause or silence: a name or a pattern, which labels can narrow.
type Target struct {
	Pattern string
	Labels  map[string]string
}

// LabelsMark separates the pattern from the labels in the text of a target. A pattern must not contain it.
const LabelsMark = " with labels "

// escaper keeps the labels in the text of a target from acting as separators or wildcards.
var escaper = strings.NewReplacer("%", "%25", ",", "%2C", "*", "%2A")

// String returns the text that identifies a target, such as "db-* with labels team=data,urgency=page". Pauses and silences
// are stored and sent with this text in place of their pattern. A version without labels therefore keeps and forwards
// them, but takes the whole text for a pattern, which does not match the jobs.
func (t Target) String() string {
	if len(t.Labels) == 0 {
		return t.Pattern
	}
	pairs := Pairs(t.Labels)
	for i, pair := range pairs {
		pairs[i] = escaper.Replace(pair)
	}
	return t.Pattern + LabelsMark + strings.Join(pairs, ",")
}

// TargetOf is the inverse of Target.String. Any other text is a pattern.
func TargetOf(text string) Target {
	pattern, list, hasLabels := strings.Cut(text, LabelsMark)
	if !hasLabels {
		return Target{Pattern: text}
	}
	labels := map[string]string{}
	for pair := range strings.SplitSeq(list, ",") {
		pair, err := url.PathUnescape(pair)
		key, value, isPair := strings.Cut(pair, "=")
		if err != nil || !isPair {
			return Target{Pattern: text}
		}
		labels[key] = value
	}
	return Target{Pattern: pattern, Labels: labels}
}

// Matches reports whether the target covers the job with this name and these labels.
func (t Target) Matches(name string, labels map[string]string) bool {
	return Match(t.Pattern, name) && HasLabels(labels, t.Labels)
}

// Selection returns the jobs of the target as a selection.
func (t Target) Selection() Selection {
	return Selection{Patterns: []string{t.Pattern}, Labels: t.Labels}
}

// Text describes the target for people, such as "db-* with team=data, urgency=page".
func (t Target) Text() string {
	if len(t.Labels) == 0 {
		return t.Pattern
	}
	return t.Pattern + " with " + strings.Join(Pairs(t.Labels), ", ")
}

// Options returns the labels as options of a command.
func Options(labels map[string]string) (words []string) {
	for _, pair := range Pairs(labels) {
		words = append(words, "-label", pair)
	}
	return words
}
