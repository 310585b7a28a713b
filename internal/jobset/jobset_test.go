package jobset

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestMatch(t *testing.T) {
	for _, tt := range []struct {
		pattern string
		yes, no []string
	}{
		{"*", []string{"", "a", "a/b *"}, nil},
		{"backup", []string{"backup"}, []string{"backup-db", "Backup", ""}},
		{"backup-*", []string{"backup-", "backup-db"}, []string{"backup", "my-backup-db"}},
		{"*-db", []string{"-db", "backup-db"}, []string{"db", "backup-db2"}},
		{"a*b*a", []string{"aba", "abba", "a b a b a"}, []string{"ab", "aa", "abab"}},
		{"aa*aa", []string{"aaaa", "aabaa"}, []string{"aa", "aaa"}},
		{"**", []string{"", "x"}, nil},
	} {
		for _, name := range tt.yes {
			if !Match(tt.pattern, name) {
				t.Errorf("%q does not match %q", tt.pattern, name)
			}
		}
		for _, name := range tt.no {
			if Match(tt.pattern, name) {
				t.Errorf("%q matches %q", tt.pattern, name)
			}
		}
	}
}

func TestSelectionMatches(t *testing.T) {
	labels := map[string]string{"team": "billing", "query": "a=b"}
	for _, c := range []struct {
		patterns, labels string
		want             bool
	}{
		{"", "", true},
		{"invoices", "", true},
		{"invoice", "", false},
		{"export-* in*s", "", true},
		{"", "team=billing", true},
		{"", "query=a=b team=billing team=billing", true},
		{"", "team=bill*", false},
		{"", "team=billing urgency=page", false},
		{"in*", "team=billing", true},
		{"export-*", "team=billing", false},
	} {
		selection, err := Parse(strings.Fields(c.patterns), strings.Fields(c.labels))
		require.NoError(t, err)
		assert.Equal(t, c.want, selection.Matches("invoices", labels), "patterns %q, labels %q", c.patterns, c.labels)
	}
}

func TestParseRefusesBadLabels(t *testing.T) {
	var tooMany []string
	for i := range MaxLabels + 1 {
		tooMany = append(tooMany, fmt.Sprintf("key%d=x", i))
	}
	for want, labels := range map[string][]string{
		"must have the form KEY=VALUE":  {"team"},
		`"" is not a valid key`:         {"=x"},
		`"1a" is not a valid key`:       {"1a=x"},
		`"a-b" is not a valid key`:      {"a-b=x"},
		"key of a label can have":       {strings.Repeat("k", 64) + "=x"},
		"must not be empty":             {"team="},
		"at most 63 characters, not 64": {"team=" + strings.Repeat("é", 64)},
		"not printable":                 {"team=a\nb"},
		"no job can have both":          {"team=a", "team=b"},
		"at most 16 labels":             tooMany,
	} {
		_, err := Parse(nil, labels)
		assert.ErrorContains(t, err, want)
	}
	_, err := Parse(nil, append(tooMany[2:], "team="+strings.Repeat("é", 63)))
	assert.NoError(t, err, "labels at the limits")
}

func TestTextOfATarget(t *testing.T) {
	for _, labels := range []map[string]string{nil, {"team": "billing", "a": "b"}, {"odd": "*,x=%2A" + LabelsMark + "é"}} {
		target := Target{Pattern: "in*", Labels: labels}
		assert.Equal(t, target, TargetOf(target.String()), "the target after a round trip")
		assert.Equal(t, labels == nil, Match(target.String(), "invoices"), "whether a version without labels applies %q", target)
	}
	assert.Equal(t, "* with labels a=b,team=%2A", Target{"*", map[string]string{"team": "*", "a": "b"}}.String(), "the stored form")
	assert.Equal(t, Target{Pattern: "print with labels on"}, TargetOf("print with labels on"), "a pattern that only resembles a target")
}

func TestCheck(t *testing.T) {
	jobs := map[string]map[string]string{"invoices": {"team": "billing"}, "dump": {"site": "a"}}
	for _, c := range []struct{ patterns, labels, warning, err string }{
		{"", "", "", ""},
		{"invoices d*", "", "", ""},
		{"invoices x* y*", "", "no job matches x* or y*", ""},
		{"dump", "team=billing", "no job matches dump with team=billing", ""},
		{"", "team=billing site=a", "no job matches * with site=a, team=billing", ""},
		{"dump dumb", "", "no job matches dumb", `no job matches "dumb"`},
		{"", "team=web", "no job matches * with team=web", `no job has the label "team=web"`},
	} {
		selection, err := Parse(strings.Fields(c.patterns), strings.Fields(c.labels))
		require.NoError(t, err)
		warning, err := selection.Check(maps.All(jobs))
		assert.Equal(t, c.warning, warning, "warning for %+v", selection)
		if c.err == "" {
			assert.NoError(t, err)
		} else {
			assert.EqualError(t, err, c.err)
		}
	}
}

func TestPreferNames(t *testing.T) {
	isJob := func(name string) bool { return name == "rep*" }
	named := Selection{Patterns: []string{"rep*"}}.PreferNames(isJob)
	assert.True(t, named.Matches("rep*", nil), "the job of that name should be selected")
	assert.False(t, named.Matches("report", nil), "no other job should be selected")
	assert.True(t, named.HasOnlyNames(), "the name should not count as a pattern")

	pattern := Selection{Patterns: []string{"re*"}}.PreferNames(isJob)
	assert.True(t, pattern.Matches("report", nil), "a pattern that is no name should still match")
	assert.False(t, pattern.HasOnlyNames(), "it should count as a pattern")

	labels := map[string]string{"team": "data"}
	labelled := Selection{Patterns: []string{"rep*"}, Labels: labels}.PreferNames(isJob)
	assert.True(t, labelled.Matches("report", labels), "with a label, the text should be a pattern")
}
