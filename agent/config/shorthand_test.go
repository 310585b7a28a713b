package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// Short forms mean the same as the long ones, in the job-set ID and elsewhere.
func TestShortForms(t *testing.T) {
	const first = "dataDir: /d\nlimits: {db: 1}\njobs:\n- {name: a, command: x, schedule: '@daily'}\n- {name: b, command: x, "
	for short, long := range map[string]string{
		first + "after: a, uses: db, nodes: '!x'}":                          first + "after: [a], uses: [db], nodes: ['!x']}",
		first + "after: a, parameters: [{name: A, default: v, values: v}]}": first + "after: [a], parameters: [{name: A, default: v, values: [v]}]}",
		first + "after: a, failsWhen: {producesStderr: false}}":             first + "after: a, failsWhen: {producesStdout: false, producesStderr: false}}",
		first + "after: a, onFailure: {retry: {maximumRetries: 3}}}":        first + "after: a, onFailure: {retry: {maximumRetries: 3, initialDelay: 1, maximumDelay: 300, backoffMultiplier: 2}}}",

		"defaults: {onFailure: {retry: {maximumRetries: 1, initialDelay: 5}}}\n" + first + "after: a, onFailure: {retry: {maximumRetries: 3}}}": "defaults: {onFailure: {retry: {maximumRetries: 1, initialDelay: 5}}}\n" + first + "after: a, onFailure: {retry: {maximumRetries: 3, initialDelay: 5}}}",

		first + "after: a, executionTimeout: 1h30m, killTimeout: 1100ms, sla: {maxTimeSinceSuccessSeconds: 7d}, onFailure: {retry: {maximumRetries: 1, initialDelay: 1.1s}}}": first + "after: a, executionTimeout: 5400, killTimeout: 1.1, sla: {maxTimeSinceSuccessSeconds: 604800}, onFailure: {retry: {maximumRetries: 1, initialDelay: 1.1}}}",

		first + "after: a, environment: {B: 1, A: x}}": first + "after: a, environment: [{key: A, value: x}, {key: B, value: 1}]}",

		"dags: [{name: d, tasks: [{id: a, command: x, environment: {A: x}}]}]": "dags: [{name: d, tasks: [{id: a, command: x, environment: [{key: A, value: x}]}]}]",

		"jobs: [{name: a, command: x, schedule: '@every 1d12h'}]":                            "jobs: [{name: a, command: x, schedule: '@every 36h'}]",
		"dags: [{name: d, tasks: [{id: a, command: x, retries: 1, retryDelaySeconds: 2m}]}]": "dags: [{name: d, tasks: [{id: a, command: x, retries: 1, retryDelaySeconds: 120}]}]",
		"cluster: {backend: etcd, connectTimeout: 1m, etcd: {ttl: 0.5m}}":                    "cluster: {backend: etcd, connectTimeout: 60, etcd: {ttl: 30}}",

		"web: {listen: 'unix:///s', hosts: h, metrics: {durationBuckets: 5s}}": "web: {listen: ['unix:///s'], hosts: [h], metrics: {durationBuckets: [5]}}",

		// The anchor is a list in one place and stays a scalar in the other.
		"dags: [{name: d, tasks: [{id: &x a, command: *x}, {id: b, command: x, dependsOn: *x, nodes: '!x'}]}]": "dags: [{name: d, tasks: [{id: a, command: a}, {id: b, command: x, dependsOn: [a], nodes: ['!x']}]}]",
	} {
		a, b := mustLoad(t, testHost{}, yamlFile(short)), mustLoad(t, testHost{}, yamlFile(long))
		assert.Equal(t, b.JobSetID, a.JobSetID, "job-set IDs of:\n%s\nand:\n%s", long, short)
		assert.Equal(t, b.Web, a.Web, "web section of:\n%s", short)
		assert.Equal(t, b.Cluster, a.Cluster, "cluster section of:\n%s", short)
	}
	for _, value := range []string{"'a, b'", "null", "~", "''"} {
		if cfg, ds := loadFiles(t, testHost{}, yamlFile(first+"after: a, nodes: "+value+"}")); cfg != nil || !strings.Contains(ds.Error(), "nodes must be a list") {
			t.Errorf("nodes: %s gives %v", value, ds)
		}
	}
}

// The job-set ID holds nanoseconds, so both forms of a duration must round alike.
func TestUnitsRoundAsNumbers(t *testing.T) {
	for ms := range 100_000 {
		unit, _ := parseSeconds(fmt.Sprint(ms, "ms"))
		if number, _ := parseSeconds(fmt.Sprintf("%d.%03d", ms/1000, ms%1000)); unit != number {
			t.Fatalf("%d ms are %v and %v", ms, unit, number)
		}
	}
}

// Advice on valid files is a note, so that validate -strict still passes.
func TestAdviceIsANote(t *testing.T) {
	t.Chdir(t.TempDir()) // The loader checks who owns the directories of relative paths.
	const job, parameter = "jobs: [{name: a, command: x, ", "parameters: [{name: DAY, pattern: '[0-9]+'}]}]"
	const cluster = "cluster: {listen: 'a:1', tls: {ca: c, cert: c, key: k}, peers: [{host: 'b:1'}, {host: 'c:1'}]"
	for text, want := range map[string]string{
		job + "schedule: '@daily', " + parameter:                                               "DAY has no default",
		job + "schedule: '@daily', parameters: [{name: ENV, values: [a, b]}]}]":                "ENV must be one of a, b",
		job + "schedule: '@daily', parameters: [{name: DAY, pattern: '[0-9]*'}]}]":             "",
		job + "schedule: manual, " + parameter:                                                 "",
		job + "schedule: manual, onFailure: {retry: {maximumRetries: 1, initialDelay: 600}}}]": "",
		job + "schedule: manual, captureStdout: false, failsWhen: {producesStdout: true}}]":    "producesStdout has no effect",
		job + "schedule: manual, captureStderr: false, failsWhen: {producesStderr: true}}]":    "producesStderr has no effect",
		job + "schedule: '0 6 5 1 * 2020'}]":                                                   "the only one was at 2020-01-05 06:00:00",
		cluster + "}":                                                                          "every node will run every job",
		cluster + ", electLeader: false}":                                                      "",
	} {
		cfg, ds := loadFiles(t, testHost{}, yamlFile(text))
		notes := ds.Notes()
		assert.NotNil(t, cfg, "%s should load:\n%v", text, ds)
		assert.Empty(t, ds.Warnings(), "warnings about %s", text)
		if want == "" {
			assert.Empty(t, notes, "notes about %s", text)
		} else {
			assert.Contains(t, notes.Error(), want, "notes about %s", text)
		}
	}
}

func TestEnvironmentAsMapping(t *testing.T) {
	t.Setenv("SOURCE", "copied")
	load := func(defaults, own string) []jobspec.EnvVar {
		text := "defaults: {environment: " + defaults + "}\n" + oneJob(plainJob+", environment: "+own)
		return mustLoad(t, testHost{}, yamlFile(text)).Jobs[0].Environment
	}
	const (
		defaultsMapping = "{KEPT: 010, REPLACED: {value: old, secret: true}}"
		defaultsList    = "[{key: KEPT, value: 010}, {key: REPLACED, value: old, secret: true}]"
		ownMapping      = "{REPLACED: yes, key: '', COPY: {fromEnvVar: SOURCE, secret: false}, FILE: {fromFile: /f}}"
		ownList         = "[{key: REPLACED, value: yes}, {key: key, value: ''}, {key: COPY, fromEnvVar: SOURCE, secret: false}, {key: FILE, fromFile: /f}]"
	)
	want := load(defaultsList, ownList)
	assert.Len(t, want, 5, "variables of two lists")
	assert.Equal(t, want, load(defaultsMapping, ownMapping), "two mappings")
	assert.Equal(t, want, load(defaultsMapping, ownList), "a list over a mapping")
	assert.Equal(t, want, load(defaultsList, ownMapping), "a mapping over a list")
}

func TestMistakesInMappingOfVariables(t *testing.T) {
	for environment, want := range map[string]string{
		"{key: A, value: hunter2}":           "has the keys of a list entry",
		"{A=hunter2}":                        "cannot contain =",
		"{key: hunter2, B: [x]}":             "must be a string, not a list",
		"{fromFile: hunter2, B: {}}":         "must be a string, not a mapping",
		"{A: {value: hunter2, fromFile: f}}": "not both",
		"A=hunter2":                          "write each variable as NAME: TEXT",
	} {
		cfg, ds := loadFiles(t, testHost{}, yamlFile(oneJob(plainJob+", environment: "+environment)))
		var shown strings.Builder
		require.NoError(t, ds.Render(&shown))
		assert.Nil(t, cfg, "%s should be refused", environment)
		assert.Contains(t, shown.String(), want, "diagnostics of %s", environment)
		assert.NotContains(t, shown.String(), "hunter2", "diagnostics of %s", environment)
	}
}

func TestHintsForKeysOfOtherPrograms(t *testing.T) {
	for file, want := range map[goldenFile]string{
		yamlFile(oneJob(plainJob + ", maxRetries: 3")):                    "did you mean retries?",
		yamlFile(oneJob(plainJob + ", onFailure: {retry: {retries: 3}}")): "this key belongs at the same level as the job's command",
		yamlFile(oneJob(plainJob + ", needs: [b]")):                       "did you mean after?",
		yamlFile("defaults: {maximumRetries: 3}"):                         "did you mean retries?",
		{"a.hcl", "defaults {\n  initial_delay = 3\n}\n"}:                 "did you mean retry_delay?",
	} {
		_, ds := loadFiles(t, testHost{}, file)
		require.Len(t, ds.Errors(), 1, "errors in %s", file.text)
		assert.Equal(t, want, ds.Errors()[0].Hint, "hint for %s", file.text)
	}
}
