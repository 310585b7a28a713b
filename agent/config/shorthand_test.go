package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// Short forms mean the same as the long ones, in the job-set ID and elsewhere.
func TestShortForms(t *testing.T) {
	const first = "dataDir: /d\nlimits: {db: 1}\njobs:\n- {name: a, command: x, schedule: '@daily'}\n- {name: b, command: x, "
	for short, long := range map[string]string{
		first + "after: a, uses: db, nodes: '!x'}":                          first + "after: [a], uses: [db], nodes: ['!x']}",
		first + "after: a, parameters: [{name: A, default: v, values: v}]}": first + "after: [a], parameters: [{name: A, default: v, values: [v]}]}",
		first + "after: a, failsWhen: {producesStderr: false}}":             first + "after: a, failsWhen: {producesStdout: false, producesStderr: false}}",
		first + "after: a, onFailure: {retry: {maximumRetries: 3}}}":        first + "after: a, onFailure: {retry: {maximumRetries: 3, initialDelay: 1, maximumDelay: 300, backoffMultiplier: 2}}}",

		"defaults: {onFailure: {retry: {initialDelay: 5}}}\n" + first + "after: a, onFailure: {retry: {maximumRetries: 3}}}": "defaults: {onFailure: {retry: {initialDelay: 5}}}\n" + first + "after: a, onFailure: {retry: {maximumRetries: 3, initialDelay: 5}}}",

		first + "after: a, executionTimeout: 1h30m, killTimeout: 1100ms, sla: {maxTimeSinceSuccessSeconds: 7d}, onFailure: {retry: {initialDelay: 1.1s}}}": first + "after: a, executionTimeout: 5400, killTimeout: 1.1, sla: {maxTimeSinceSuccessSeconds: 604800}, onFailure: {retry: {initialDelay: 1.1}}}",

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
		job + "schedule: manual, onFailure: {retry: {initialDelay: 5}}}]":                      "the job is not retried",
		job + "schedule: manual, onFailure: {retry: {maximumRetries: 1, initialDelay: 600}}}]": "no delay is longer than maximumDelay",
		cluster + "}":                     "every node will run every job",
		cluster + ", electLeader: false}": "",
	} {
		cfg, ds := loadFiles(t, testHost{}, yamlFile(text))
		notes := ds.only(Note)
		assert.NotNil(t, cfg, "%s should load:\n%v", text, ds)
		assert.Empty(t, ds.Warnings(), "warnings about %s", text)
		if want == "" {
			assert.Empty(t, notes, "notes about %s", text)
		} else {
			assert.Contains(t, notes.Error(), want, "notes about %s", text)
		}
	}
}
