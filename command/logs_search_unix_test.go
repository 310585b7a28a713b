//go:build unix

package command

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/command/base"
)

func TestSearchOfLogs(t *testing.T) {
	env := runningAgent(t, `
jobs:
  - {name: db-a, labels: {team: data}, schedule: manual, command: "echo start; echo DeadLock 1 >&2; exit 1"}
  - {name: db-b, schedule: manual, command: "echo deadlock 2; echo deadlock 3"}
  - {name: "web*", schedule: manual, command: "echo a.c"}
`)
	for _, job := range []string{"db-a", "db-b", "web*"} {
		runNow(env, "run", "-wait", job)
	}
	logs := func(options string) result {
		return runNow(env, append([]string{"job", "logs"}, strings.Fields(options)...)...)
	}
	assert.Regexp(t, `^\d{4}-\d\d-\d\d \d\d:\d\d:\d\dZ  db-b  a  [0-9a-f]{32}  deadlock 3\n$`, logs("-grep deadlock -n 1").out)
	for options, want := range map[string][]string{
		"-from 1d -grep deadlock":    {"DeadLock 1", "deadlock 2", "deadlock 3"},
		"-grep deadlock -n 2":        {"deadlock 2", "deadlock 3"},
		"-grep deadlock -failed":     {"DeadLock 1"},
		"-label team=data -grep loc": {"DeadLock 1"},
		"db-b web*":                  {"deadlock 2", "deadlock 3", "a.c"},
		"*-b":                        {"deadlock 2", "deadlock 3"},
		"-grep .":                    {"a.c"},
		"-grep deadlock -to 1h":      nil,
	} {
		r := logs(options)
		r.requireCode(t, base.ExitOK)
		var texts []string
		for line := range strings.Lines(r.out) {
			texts = append(texts, strings.TrimSpace(line[strings.LastIndex(line, "  "):]))
		}
		assert.Equal(t, want, texts, "logs %s", options)
	}
	assert.Equal(t, "a.c\n", logs("web*").out, "output of the job with that name")
	logs("-grep x -node b").expect(t, base.ExitOK, nil, []string{"warning: the result is incomplete: b was not searched", "the rest may have some"})
	logs("-run 12345678").expect(t, base.ExitMisuse, nil, []string{"-f and -run need the name of a job"})
	logs("").expect(t, base.ExitMisuse, nil, []string{"a job name is required"})
	logs("db-a -grep x -f").expect(t, base.ExitMisuse, nil, []string{"-f and -run need one job"})
	logs("-n 1001").expect(t, base.ExitMisuse, nil, []string{"must be 1 to 1000"})
}
