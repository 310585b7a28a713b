package config

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestInvalidEmptyValueFromAnEarlierJobIsNoted(t *testing.T) {
	noted := func(rule string) []string {
		return []string{`announce: ROWS has no default, so if "load" does not supply it, the step gets an empty value, which is not valid: ` +
			rule + "; set required: true to fail the step instead, or set a default"}
	}
	for keys, want := range map[string][]string{
		"pattern: '[0-9]+'":                  noted(`ROWS must match [0-9]+, and "" does not`),
		"pattern: '[0-9]+', required: false": noted(`ROWS must match [0-9]+, and "" does not`),
		"values: [few, many]":                noted(`ROWS must be one of few, many, not ""`),
		"pattern: '[0-9]+', required: true":  nil,
		"pattern: '[0-9]+', default: '0'":    nil,
		"pattern: '[0-9]*'":                  nil,
		"description: any value":             nil,
	} {
		t.Run(keys, func(t *testing.T) {
			jobs := "{name: load, command: x, schedule: manual}, " +
				"{name: announce, command: x, after: load, parameters: [{name: ROWS, from: load, " + keys + "}]}"
			assert.Equal(t, want, notesAbout(t, "parameters.default", jobs), "notes")
		})
	}
}

func TestParameterThatTheAgentOverridesIsNoted(t *testing.T) {
	notesFor := func(name string) []string {
		return notesAbout(t, "parameters.name", "{name: a, command: x, schedule: manual, parameters: [{name: "+name+"}]}")
	}
	for _, name := range documentedAgentVariables(t) {
		want := "a: the agent sets " + name + " itself, and its value takes precedence over the default, -set and from; rename the parameter"
		assert.Equal(t, []string{want}, notesFor(name), "notes about %s", name)
	}
	assert.Empty(t, notesFor("YACRON2_HTTP_ADDR"), "notes about a variable that the agent only reads")
}

// documentedAgentVariables returns the names in the manual's table of the variables that each run gets.
func documentedAgentVariables(t *testing.T) []string {
	t.Helper()
	page, err := os.ReadFile("../../website/jobs.md")
	require.NoError(t, err)
	firstCells := regexp.MustCompile("(?m)^\\| `YACRON2_[^|]*").FindAllString(string(page), -1)
	names := regexp.MustCompile(`YACRON2_\w+`).FindAllString(strings.Join(firstCells, ""), -1)
	require.NotEmpty(t, names, "variables in the manual")
	return names
}
