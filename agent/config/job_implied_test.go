package config

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The IDs are those that 0.10.0 prints.
func TestNewDefaultsKeepTheJobSetID(t *testing.T) {
	for keys, want := range map[string]string{
		`command: "a | b"`: "v1:df1d17cb1d438ee2e56037f81773ed72c17d5a5c91390eac69c01c0f9ffb7702",
		`command: x, failsWhen: {producesStderr: false}`:                        "v1:c38d651aea450ab881baf3a95a03e0644f2b229ab548d95f3a3accecdd3d2c44",
		`command: x, failsWhen: {producesStdout: true}`:                         "v1:b466210696e854dc5dceac0efa1506f22ab551e7b1693f4613492eff6231863c",
		`command: x, onFailure: {retry: {maximumRetries: 1, initialDelay: 1h}}`: "v1:dd19ba4d1412e7f8c03f21b85b0f5bcb65a4eb9bbd04dcf1f04508f9a54e3130",
	} {
		assert.Equal(t, want, idOf(t, oneJob("name: a, schedule: manual, "+keys)), "ID of a job with %s", keys)
	}
}

func TestMaximumDelayIsAtLeastTheInitialDelayByDefault(t *testing.T) {
	for keys, want := range map[string]time.Duration{
		"initialDelay: 1m":                    5 * time.Minute,
		"initialDelay: 1h":                    time.Hour,
		"initialDelay: 1h, maximumDelay: 300": 5 * time.Minute,
	} {
		cfg := mustLoad(t, testHost{}, yamlFile(oneJob(plainJob+", onFailure: {retry: {maximumRetries: 1, "+keys+"}}")))
		assert.Equal(t, want, cfg.Jobs[0].Retry.MaximumDelay, "maximum delay with %s", keys)
	}
}

func TestRuleForStandardOutputSeesKeptOutput(t *testing.T) {
	cfg := mustLoad(t, testHost{}, yamlFile(oneJob(plainJob+", failsWhen: {producesStdout: true}")))
	assert.True(t, cfg.Jobs[0].CaptureStdout, "CaptureStdout")
	assert.False(t, cfg.Jobs[0].KeepStdout, "KeepStdout, which hides the output from the rule")
}

// The job-set ID is the same with and without these keys.
func TestDefinitionsDifferIfAKeyRestoresAnOldDefault(t *testing.T) {
	define := func(defaults string) Definition {
		text := "defaults: {" + defaults + "}\n" +
			oneJob("name: a, schedule: manual, command: a | b, failsWhen: {producesStdout: true}, onFailure: {retry: {maximumRetries: 1, initialDelay: 1h}}")
		all, diags := Define(Sources{Inline: []Inline{{"a.yaml", text}}})
		require.Len(t, all, 1, "definitions: %v", diags)
		return all[0]
	}
	for key, defaults := range map[string]string{
		"shell":                        "shell: '" + defaultShell() + "'",
		"captureStdout":                "captureStdout: false",
		"failsWhen.producesStderr":     "failsWhen: {producesStderr: true}",
		"onFailure.retry.maximumDelay": "onFailure: {retry: {maximumDelay: 300}}",
	} {
		assert.Equal(t, []string{key}, ChangedSettings(define(""), define(defaults)), "changes by %s", defaults)
	}
}
