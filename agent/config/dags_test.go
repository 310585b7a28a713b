package config

import (
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler"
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
	if gate.OnReject != scheduler.RejectSkip || gate.After[0] != start.Name || start.DAG != "d" || start.Retry.Maximum != 0 {
		t.Errorf("gate %+v after %+v", gate, start)
	}
	if r := poll.Retry; r.Maximum != 3 || r.InitialDelay != 40*time.Second || r.Jitter != 0.5 || poll.FailsWhen.ProducesStderr {
		t.Errorf("poll %+v", poll)
	}
	if quick.Retry.Maximum != 2 || quick.Retry.InitialDelay != 0 || quick.Nice != 19 || quick.RetainRounds != 7 {
		t.Errorf("quick %+v", quick)
	}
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
