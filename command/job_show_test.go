package command

import (
	"testing"

	"github.com/yacron2/yacron2/command/base"
)

func TestJobShowHasTheWholeDefinition(t *testing.T) {
	env := runningAgent(t, `
defaults: {executionTimeout: 90m}
jobs:
  - name: backup
    schedule: manual
    environment: [{key: PASSWORD, value: hunter2}]
    command: |
      if true; then
        echo first
      fi
  - {name: step, after: backup, command: [sh, -c, "a | b", ""], nice: 5}
`)
	run(t, env, "job", "show", "backup").expect(t, base.ExitOK, []string{
		"Command   if true; then\n            echo first\n          fi\n",
		"\nRuns with /bin/sh -e\nDefined in ",
		"jobs.yaml:4\n  environment.PASSWORD  ***\n  executionTimeout      1h30m\n",
	}, nil)
	run(t, env, "job", "show", "step").expect(t, base.ExitOK, []string{" sh -c 'a | b' ''\n", "nice              5\n"}, nil)
}

func TestJobShowHasTheConditionAndTheCleanup(t *testing.T) {
	env := runningAgent(t, `
jobs:
  backup:
    schedule: manual
    if: echo pg://app:hunter2@first
    command: "true"
    finally: echo pg://app:hunter2@last
    alertAfter: 3d
`)
	run(t, env, "job", "show", "backup").expect(t, base.ExitOK, []string{
		"If           echo pg://***@first\nCommand      true\nFinally      echo pg://***@last\n", "Alert after  3d\n",
	}, nil)
}
