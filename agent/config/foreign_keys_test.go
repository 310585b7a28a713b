package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config/tree"
)

func hintFor(t *testing.T, file goldenFile) string {
	t.Helper()
	_, diags := loadFiles(t, testHost{}, file)
	require.Len(t, diags.Errors(), 1, "errors in %s", file.text)
	return diags.Errors()[0].Hint
}

func TestHintsKeepTheMeaning(t *testing.T) {
	for key, want := range map[string]string{
		"activeDeadlineSeconds":   "write timeout",
		"jitter":                  "splay",
		"EnvironmentFile":         "env_file",
		"backoffLimit":            "set retries",
		"disabled":                "enabled to false",
		"every":                   "@every",
		"comand":                  "did you mean command?",
		"shcedule":                "did you mean schedule?",
		"concurrency":             "did you mean overlap?",
		"executionTimeoutSeconds": "did you mean timeout?",
		"retry":                   "write retries and retryDelay",
		"initialDelay":            "did you mean retryDelay?",
		"maximumDelay":            "belongs to onFailure.retry.maximumDelay",
		"before":                  "set after in the later one",
		"notify":                  "onPermanentFailure: {notify: URL}",
		"maxParallel":             "name it in uses",
		"runOn":                   "write nodes",
		"minute":                  "belongs to schedule.minute",
		"web":                     "top level",
	} {
		assert.Contains(t, hintFor(t, yamlFile(oneJob(plainJob+", "+key+": 1"))), want, "hint for %s", key)
	}
	for _, key := range []string{"url", "delay", "status", "time", "start", "for", "port", "connectTimeout", "environmentName"} {
		assert.Empty(t, hintFor(t, yamlFile(oneJob(plainJob+", "+key+": 1"))), "hint for %s", key)
	}
	assert.Contains(t, hintFor(t, yamlFile("defaults: {command: x}")), "in each job", "hint for command in defaults")
	assert.Contains(t, hintFor(t, goldenFile{"a.hcl", "defaults {\n  restart_sec = 3\n}\n"}), "write retry_delay", "hint in HCL")
}

// The hints name only keys that exist, and the table does not hide a real key.
func TestForeignKeysMatchTheSchema(t *testing.T) {
	for _, row := range foreignKeys {
		for _, key := range camelCase().FindAllString(row.hint, -1) {
			assert.NotEmpty(t, keyPaths(key, tree.YAML), "places of %s", key)
		}
		for key := range strings.FieldsSeq(row.keys) {
			assert.Nil(t, jobKeys.writtenKey(key), "%s should not be a key of a job", key)
		}
	}
}

func TestKeysForAlertsPointToOnProblem(t *testing.T) {
	for _, key := range []string{"alerts", "notifications"} {
		for _, text := range []string{key + ": {}\njobs: []", "jobs: [{name: a, command: x, schedule: manual, " + key + ": {}}]"} {
			assert.Contains(t, hintFor(t, yamlFile(text)), "onProblem", "hint for %q", text)
		}
	}
}
