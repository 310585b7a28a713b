package command

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/deploy"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// jobsDir returns a new directory with one file of jobs.
func jobsDir(t *testing.T, text string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "jobs.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

// runningAgent starts an agent with a configuration and a token for each scope, which is the scope's name. It
// returns the environment for commands with the token operate.
func runningAgent(t *testing.T, text string) map[string]string {
	t.Helper()
	return agentIn(t, jobsDir(t, text+apiWithTokens))
}

const apiWithTokens = `
web:
  listen: ["http://127.0.0.1:0"]
  tokens:
    - {name: read, scope: read, value: read}
    - {name: operate, scope: operate, value: operate}
    - {name: admin, scope: admin, value: admin}
`

// agentIn is runningAgent for a directory whose files include apiWithTokens.
func agentIn(t *testing.T, configDir string) map[string]string {
	t.Helper()
	a, err := agent.New(agent.Options{NodeName: "a", Stdout: io.Discard, Stderr: io.Discard, ConfigDirs: []string{configDir}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := a.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	})
	if err := a.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return map[string]string{base.EnvAddress: a.Addresses()[0], base.EnvToken: "operate"}
}

const plannedJobs = `
jobs:
  - {name: backup, command: dump, schedule: "0 3 1 1 * 2098", environment: [{key: PASSWORD, value: hunter2}]}
  - {name: report, command: mail, schedule: "0 3 1 1 * 2098"}
`

func TestPlan(t *testing.T) {
	env := runningAgent(t, plannedJobs)
	run(t, env, "plan", "-detailed-exitcode", jobsDir(t, plannedJobs)).expect(t, base.ExitOK, []string{"No changes"}, nil)

	next := jobsDir(t, `
jobs:
  - {name: backup, command: dump, schedule: "30 4 1 1 * 2098", concurrencyPolicy: Forbid, environment: [{key: PASSWORD, value: hunter3}]}
  - {name: clean, command: [rm, "a b"], after: [backup]}
`)
	const want = `~ backup
    schedule: 0 3 1 1 * 2098 -> 30 4 1 1 * 2098
    concurrencyPolicy: (not set) -> Forbid
    environment.PASSWORD: *** (changed)
    next firings: 2098-01-01 03:00:00Z
               -> 2098-01-01 04:30:00Z

+ clean
    command: [rm, "a b"]
    after: [backup]

- report
    next firings: 2098-01-01 03:00:00Z
               -> none

Plan: 1 to add, 1 to change, 1 to remove.
`
	run(t, env, "plan", next).expect(t, base.ExitOK, []string{want}, nil)
	r := run(t, env, "plan", next, "-format=json", "-detailed-exitcode")
	r.requireCode(t, base.ExitNo)
	assert.NotContains(t, r.out, "hunter", "the plan should not reveal the password")
	var p deploy.Plan
	r.decode(t, &p)
	require.Len(t, p.Jobs, 3, "jobs in the plan")
	assert.Equal(t, "remove", p.Jobs[2].Action, "action for the last job")

	// A token that may only read gets nothing with which it could test guesses.
	secret := jobsDir(t, strings.Replace(plannedJobs, "hunter2", "hunter3", 1))
	run(t, env, "plan", "-detailed-exitcode", secret).expect(t, base.ExitNo, []string{"environment.PASSWORD: *** (changed)"}, nil)
	run(t, env, "plan", "-token=read", secret).expect(t, base.ExitOK, []string{"No changes"}, []string{"1 value of variables and secrets could not be compared"})
}

func TestPlanWarnsOfScheduleInThePast(t *testing.T) {
	const done = "jobs:\n- {name: done, command: x, schedule: '0 6 5 1 * 2020'}\n"
	env := runningAgent(t, done)
	for text, want := range map[string]string{
		done: "",
		strings.Replace(done, "command: x", "command: y", 1):                        "",
		done + "- {name: new, command: x, schedule: manual}":                        "",
		done + "- {name: new, command: x, after: done}":                             "",
		done + "- {name: new, command: x, schedule: ['0 6 5 1 * 2020', '@daily']}":  "",
		done + "- {name: new, command: x, schedule: '0 6 5 1 * 2020', enabled: no}": "",
		done + "- {name: new, command: x, schedule: '0 6 5 1 * 2020'}":              `job "new" has no future firing`,
		strings.Replace(done, "2020", "2021", 1):                                    `job "done" has no future firing`,
		strings.Replace(done, "command: x", "command: x, timezone: Asia/Tokyo", 1):  "the time zone Asia/Tokyo",
	} {
		r := run(t, env, "plan", jobsDir(t, text))
		r.requireCode(t, base.ExitOK)
		if want == "" {
			assert.Empty(t, r.err, "warnings about %s", text)
		} else {
			assert.Contains(t, r.err, want, "warnings about %s", text)
		}
	}
}

func TestPlanFails(t *testing.T) {
	env, dir := runningAgent(t, plannedJobs), jobsDir(t, plannedJobs)
	for _, test := range []struct {
		args []string
		code int
		err  string
	}{
		{nil, base.ExitMisuse, "a directory is required"},
		{[]string{"-nope", dir}, base.ExitMisuse, "unknown option"},
		{[]string{"-detailed-exitcode"}, base.ExitFailed, "a directory is required"},
		{[]string{"-nope", "-detailed-exitcode", dir}, base.ExitFailed, "unknown option"},
		{[]string{"-detailed-exit-code", dir}, base.ExitFailed, "did you mean -detailed-exitcode"},
		{[]string{"-detailed-exitcode", jobsDir(t, "jobs: [{name: a, comand: x}]")}, base.ExitFailed, "jobs.yaml:1:18"},
		{[]string{filepath.Join(dir, "absent")}, base.ExitFailed, "cannot read"},
		{[]string{"-address", nobody, dir}, base.ExitFailed, "is it running?"},
	} {
		run(t, env, append([]string{"plan"}, test.args...)...).expect(t, test.code, nil, []string{test.err})
	}
}

func TestPlanShowsDroppedWork(t *testing.T) {
	env := runningAgent(t, `
jobs:
  - {name: flaky, command: exit 1, after: [build], onFailure: {retry: {maximumRetries: 1, initialDelay: 3600, maximumDelay: 3600, backoffMultiplier: 1}}}
  - {name: build, command: exit 0, schedule: "0 3 1 1 * 2098"}
  - {name: gate, approval: true, after: [build]}
`)
	run(t, env, "chain", "run", "build").requireCode(t, base.ExitOK)
	empty := jobsDir(t, "jobs: []")
	testutil.Await(t, "a retry and a round in the plan", func() bool {
		out := run(t, env, "plan", empty).out
		return strings.Contains(out, "DROPS 1 pending retry attempt\n") && strings.Contains(out, "- gate\n    DROPS its work in 1 open round\n")
	})
	// A step that is removed from a chain stays in its open rounds.
	run(t, env, "plan", jobsDir(t, `jobs: [{name: build, command: exit 0, schedule: "0 3 1 1 * 2098"}]`)).expect(t, base.ExitOK, []string{"- flaky\n    ENDS its problem (failing)\n\n- gate\n\n"}, nil)
}

func TestMembersNamesDifferingJobs(t *testing.T) {
	c := threeNodes()
	c.Peers[1].Status, c.Peers[1].JobSetID = api.PeerDrifted, "v1:00ff"
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{"/cluster": c, "/cluster/differences": []api.Differences{
		{Node: "yacron-c", Missing: []string{"new"}, Extra: []string{"old"}, Changed: []api.ChangedJob{{Job: "backup", Keys: []string{"command", "schedule"}}}},
	}})}
	run(t, env, "members").expect(t, base.ExitOK, []string{
		"yacron-c  new     missing on that node\nyacron-c  old     only on that node\nyacron-c  backup  differs in command, schedule\n"}, nil)
	run(t, env, "members", "-format=json").expect(t, base.ExitOK, []string{`"differences": [`}, nil)
}
