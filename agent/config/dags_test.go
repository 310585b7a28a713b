package config

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestKeysOfTasks(t *testing.T) {
	cfg := mustLoad(t, testHost{}, yamlFile(`
state: {path: /x}
defaults: {onFailure: {retry: {maximumRetries: 9, initialDelay: 1, maximumDelay: 1, backoffMultiplier: 1}}}
dags:
  - name: d
    utc: true
    retainRuns: 7
    enabled: true
    startingDeadlineSeconds: null
    catchupJitterSeconds: 0
    tasks:
      - {id: gate, type: approval, onReject: skip}
      - {id: poll, type: sensor, command: x, pokeIntervalSeconds: 30, pokeTimeoutSeconds: 90, pokeJitterSeconds: 10}
      - {id: quick, type: task, command: x, retries: 2, priority: idle, dependsOn: [gate, poll]}
`))
	gate, poll, quick, start := cfg.Jobs[0], cfg.Jobs[1], cfg.Jobs[2], cfg.Jobs[3]

	assert.Equal(t, "d", start.DAG, "DAG of the start job")
	assert.Zero(t, start.Retry.Maximum, "retries of the start job")

	assert.Equal(t, jobspec.RejectSkip, gate.OnReject, "onReject of the approval")
	assert.Equal(t, start.Name, gate.After[0], "predecessor of the approval")

	assert.Equal(t, 3, poll.Retry.Maximum, "retries of the sensor")
	assert.Equal(t, 40*time.Second, poll.Retry.InitialDelay, "retry delay of the sensor")
	assert.Equal(t, 0.5, poll.Retry.Jitter, "jitter of the sensor")
	assert.False(t, poll.FailsWhen.ProducesStderr, "output on standard error should not fail a sensor")

	assert.Equal(t, 2, quick.Retry.Maximum, "retries of the task")
	assert.Zero(t, quick.Retry.InitialDelay, "retry delay of the task")
	assert.Equal(t, 19, quick.Nice, "nice value of an idle task")
	assert.Equal(t, 7, quick.RetainRounds, "retained rounds of the task")
}

func TestErrorsOfDAGsNameTheirOwnKeys(t *testing.T) {
	for dags, want := range map[string]string{
		`[{name: d}]`:                                                       "tasks",
		`[{tasks: [{id: a, command: x}]}]`:                                  "name",
		`[{name: d, tasks: [{command: x}]}]`:                                "id",
		`[{name: d, tasks: [x]}]`:                                           "must be a mapping",
		`[{name: d, tasks: [{id: a, command: x, retries: many}]}]`:          "retries must be",
		`[{name: d, tasks: [{id: a, command: x, pokeTimeoutSeconds: 1y}]}]`: "pokeTimeoutSeconds must be",
		`[{name: d, tasks: &t [{id: a, command: x}]}, {name: e, tasks: *t}]` + "\njobs: [{name: j, command: x, after: [d.a, e.a]}]": "run independently",
	} {
		_, problems := loadFiles(t, testHost{}, yamlFile("dags: "+dags))
		if errs := problems.Errors(); len(errs) == 0 || !strings.Contains(errs[0].Message, want) {
			t.Errorf("%s: %q is missing in %v", dags, want, problems)
		}
	}
}
