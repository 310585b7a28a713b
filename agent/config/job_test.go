package config

import (
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// loadInBothLanguages loads a job with further keys from YAML and from HCL, and checks that the two are equal. It
// returns the configuration, and the values that a plan shows.
func loadInBothLanguages(t *testing.T, yamlKeys, hclKeys string) (*Config, map[string]string) {
	t.Helper()
	yamlText := oneJob("name: a, command: x, schedule: '@daily', " + yamlKeys)
	cfg := mustLoad(t, testHost{}, yamlFile(yamlText))
	other := mustLoad(t, testHost{}, goldenFile{"a.hcl", hclJob(hclKeys)})
	if !reflect.DeepEqual(cfg.Jobs, other.Jobs) {
		t.Errorf("YAML: %+v\nHCL: %+v", cfg.Jobs[0], other.Jobs[0])
	}
	definitions, _ := Define(Sources{Inline: []Inline{{"a.yaml", yamlText}}})
	planned := map[string]string{}
	for _, s := range definitions[0].Settings {
		planned[s.Key] = s.Text
	}
	return cfg, planned
}

func TestExceptCodes(t *testing.T) {
	cfg, planned := loadInBothLanguages(t,
		"failsWhen: {exceptCodes: [23, 24]}, onFailure: {retry: {maximumRetries: 0, exceptCodes: 2}}",
		"fails_when { except_codes = [24, 23, 24] }\non_failure = { retry = { maximum_retries = 0, except_codes = [2] } }")
	job := cfg.Jobs[0]
	assert.Equal(t, []int{23, 24}, job.FailsWhen.ExceptCodes, "failsWhen.exceptCodes")
	assert.True(t, job.IsFinalExit(2), "a code in retry.exceptCodes should be final")
	assert.False(t, job.IsFinalExit(24), "a code in failsWhen.exceptCodes should not be final")
	assert.Equal(t, "[23, 24]", planned["failsWhen.exceptCodes"], "failsWhen.exceptCodes in the plan")
	assert.Equal(t, "[2]", planned["onFailure.retry.exceptCodes"], "retry.exceptCodes in the plan")
	for _, key := range []string{"failsWhen: {exceptCodes: [2]}", "onFailure: {retry: {exceptCodes: [2]}}"} {
		if idOf(t, oneJob(plainJob+", "+key)) == idOf(t, oneJob(plainJob)) {
			t.Errorf("%s is not in the job-set ID", key)
		}
	}
}

func TestDescription(t *testing.T) {
	cfg, planned := loadInBothLanguages(t, `description: "Ask Ann.\nOr Bob."`, "description = <<EOT\nAsk Ann.\nOr Bob.\nEOT")
	const want = "Ask Ann.\nOr Bob."
	if cfg.Jobs[0].Description != want || planned["description"] != want {
		t.Errorf("%q, planned %q", cfg.Jobs[0].Description, planned)
	}
	if idOf(t, oneJob(plainJob+", description: x")) != idOf(t, oneJob(plainJob)) {
		t.Error("the description is in the job-set ID")
	}
	_, diags := loadFiles(t, testHost{}, yamlFile(oneJob(plainJob+", description: "+strings.Repeat("é", 2001))))
	wantProblem(t, diags, "the description has 2001 characters")
}

func TestRangeOfExceptCodes(t *testing.T) {
	for code, valid := range map[string]bool{"-9": true, "-64": true, "0": false, "-100": false} {
		t.Run(code, func(t *testing.T) {
			_, diags := loadFiles(t, testHost{}, yamlFile(oneJob(plainJob+", failsWhen: {exceptCodes: ["+code+"]}")))
			if diags.HasErrors() == valid {
				t.Errorf("want valid %v: %v", valid, diags)
			}
		})
	}
}
