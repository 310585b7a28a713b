package config

import (
	"reflect"
	"strings"
	"testing"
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

		"web: {listen: 'unix:///s', hosts: h, metrics: {durationBuckets: 5}}": "web: {listen: ['unix:///s'], hosts: [h], metrics: {durationBuckets: [5]}}",

		// The anchor is a list in one place and stays a scalar in the other.
		"dags: [{name: d, tasks: [{id: &x a, command: *x}, {id: b, command: x, dependsOn: *x, nodes: '!x'}]}]": "dags: [{name: d, tasks: [{id: a, command: a}, {id: b, command: x, dependsOn: [a], nodes: ['!x']}]}]",
	} {
		a, b := mustLoad(t, testHost{}, yamlFile(short)), mustLoad(t, testHost{}, yamlFile(long))
		if a.JobSetID != b.JobSetID || !reflect.DeepEqual(a.Web, b.Web) {
			t.Errorf("these differ:\n%s\n%s", short, long)
		}
	}
	for _, value := range []string{"'a, b'", "null", "~", "''"} {
		if cfg, ds := loadFiles(t, testHost{}, yamlFile(first+"after: a, nodes: "+value+"}")); cfg != nil || !strings.Contains(ds.Error(), "nodes must be a list") {
			t.Errorf("nodes: %s gives %v", value, ds)
		}
	}
}

// Advice on valid files is a note, so that validate -strict still passes.
func TestAdviceIsANote(t *testing.T) {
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
		if cfg == nil || len(ds.Warnings()) > 0 || (want == "") != (len(notes) == 0) || !strings.Contains(notes.Error(), want) {
			t.Errorf("%s: want the note %q, got %v", text, want, ds)
		}
	}
}
