package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
)

func TestLabelsMergeByKey(t *testing.T) {
	for name, text := range map[string]string{
		"a.yaml": `
defaults: {labels: {team: billing, urgency: mail, site: berlin}}
jobs: [{name: a, command: x, schedule: "@daily", labels: {urgency: page, site: "", cost_center: 42}}]`,
		"a.hcl": `
defaults {
  labels = { team = "billing", urgency = "mail", site = "berlin" }
}
job "a" {
  command  = "x"
  schedule = "@daily"
  labels   = { urgency = "page", site = "", cost_center = 42 }
}`,
	} {
		cfg, diags := Load(Sources{Inline: []Inline{{name, text}}, Host: berlinRoot})
		require.Empty(t, diags, name)
		assert.Equal(t, map[string]string{"team": "billing", "urgency": "page", "cost_center": "42"}, cfg.Jobs[0].Labels, name)
	}
}

func TestLimitsOfLabels(t *testing.T) {
	inherited := ""
	for i := range 15 {
		inherited += fmt.Sprintf("key%d: x, ", i)
	}
	for labels, want := range map[string]string{
		"a: " + strings.Repeat("é", 63): "",
		"a: " + strings.Repeat("é", 64): "at most 63 characters",
		"a: x, b: x":                    "at most 16 labels",
		`a: "x\ny"`:                     "not printable",
		inherited + "a: x, b: x":        "at most 16 entries",
		"a: [x]":                        "must be a string",
	} {
		text := "defaults: {labels: {" + inherited + "}}\njobs: [{name: a, command: x, schedule: '@daily', labels: {" + labels + "}}]"
		_, diags := Load(Sources{Inline: []Inline{{"a.yaml", text}}, Host: berlinRoot})
		if want == "" {
			assert.Empty(t, diags, labels)
			continue
		}
		require.Len(t, diags, 1, labels)
		assert.Contains(t, diags[0].Message, want)
	}
}

func TestOverridesSetLabelsAndUses(t *testing.T) {
	dir := directoryWith(t, map[string]string{"alice": "@daily dump\n"})
	load := func(overrides string) (*Config, Diagnostics) {
		text := "limits: {disk: {perNode: 1}, db: 2}\ncrontabs: {users: " + dir + ", overrides: [" + overrides + "]}"
		return Load(Sources{Inline: []Inline{{"a.yaml", text}}, Host: berlinRoot})
	}
	cfg, diags := load(`{jobs: ["*"], labels: {team: ops, site: a}}, {jobs: ["*:dump"], labels: {team: data}, uses: [disk]}`)
	require.Empty(t, diags, "diagnostics")
	dump := jobNamed(t, cfg, "alice:dump")
	assert.Equal(t, map[string]string{"team": "data", "site": "a"}, dump.Labels, "labels")
	assert.Equal(t, []history.Limit{{Name: "disk", Slots: 1, PerNode: true}}, dump.Uses, "limits")

	_, diags = load(`{jobs: [later], uses: [db]}`)
	require.Len(t, diags, 1, "an override without a match should be checked too")
	assert.Contains(t, diags[0].Message, "cannot use the shared limit")
}

func TestNullRemovesALabel(t *testing.T) {
	load := func(labels string) *Config {
		return mustLoad(t, testHost{}, yamlFile("defaults: {labels: {a: x, b: x, c: x, d: x}}\njobs: [{name: j, command: x, schedule: manual, labels: "+labels+"}]"))
	}
	removed, quoted := load(`{a: null, b: ~, c: }`), load(`{a: "null", b: "~", c: ""}`)
	assert.Equal(t, map[string]string{"d": "x"}, removed.Jobs[0].Labels, "labels with null")
	assert.Equal(t, map[string]string{"a": "null", "b": "~", "d": "x"}, quoted.Jobs[0].Labels, "labels in quotes")
	assert.Equal(t, quoted.JobSetID, removed.JobSetID, "job-set ID, for which 0.11 reads null as a text")
}
