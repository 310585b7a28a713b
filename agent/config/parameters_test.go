package config

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestValueFromAnEarlierJobIsNeededWithoutADefault(t *testing.T) {
	for keys, want := range map[string]bool{
		"pattern: '[0-9]+'":          true,
		"required: false":            true,
		"default: ''":                false,
		"default: '0'":               false,
		"default: a, required: true": true,
	} {
		jobs := "{name: load, command: x, schedule: manual}, " +
			"{name: announce, command: x, after: load, parameters: [{name: ROWS, from: load, " + keys + "}]}"
		cfg := mustLoad(t, testHost{}, yamlFile("jobs: ["+jobs+"]"))
		assert.Equal(t, want, cfg.Jobs[1].Parameters[0].NeedsValue(), "NeedsValue with %s", keys)
		assert.Empty(t, notesAbout(t, "parameters.default", jobs), "notes with %s", keys)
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
