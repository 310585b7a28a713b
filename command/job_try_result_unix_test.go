//go:build unix

package command

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// These tests follow the defaults that decide the result of a run, from the file to a real process.

func TestResultOfARun(t *testing.T) {
	const succeeded, complained = "success, took", "wrote to standard error"
	for keys, want := range map[string]string{
		`command: "echo warning >&2"`:                                     succeeded,
		`command: "echo 'a|b' >&2", shell: /bin/sh`:                       succeeded,
		`command: "echo warning >&2 | cat"`:                               succeeded,
		`command: "(exit 22) | gzip >/dev/null"`:                          "exited with code 22",
		`command: "(exit 22) | cat", shell: ""`:                           "exited with code 22",
		`command: "(exit 22) | cat", shell: /bin/sh`:                      succeeded,
		`command: "seq 1000000 | head -n 1"`:                              succeeded,
		`command: "seq 1000000 | head -n 1 && echo next"`:                 "exited with code 141",
		`command: "echo ERROR", failsWhen: {producesStdout: on}`:          "wrote to standard output",
		`command: "exit 141"`:                                             "exited with code 141",
		`command: "yes | head -n 1 >&2", failsWhen: {producesStderr: on}`: complained,

		`command: [/nowhere/at-all], failsWhen: {nonzeroReturn: off}`:                  "not started: ",
		`command: "sleep 60", executionTimeout: 0.01, failsWhen: {nonzeroReturn: off}`: "timed out after",
		`command: "exit 127", failsWhen: {nonzeroReturn: off}`:                         "success",

		// The manual states this limit: the shell reports only the last part that has failed.
		`command: "(exit 3) | { cat; yes; } | head -n 1"`: succeeded,

		`command: "echo a >&2 | cat", shell: /bin/sh`:                                   complained,
		`command: "echo a >&2 | cat", shell: /bin/sh, failsWhen: {always: false}`:       complained,
		`command: "echo a >&2 | cat", shell: /bin/sh, failsWhen: {producesStderr: off}`: succeeded,
		`command: "set -eo pipefail; echo a >&2 | cat", shell: bash`:                    succeeded,
		`command: "command set +o pipefail; echo a >&2 | cat"`:                          complained,
		`command: "env sh -c 'echo a >&2 | cat'"`:                                       complained,
		`command: [sh, -ec, "echo a >&2 | cat"]`:                                        complained,
		`command: [bash, -o, pipefail, -c, "echo a >&2 | cat"]`:                         succeeded,
	} {
		t.Run(keys, func(t *testing.T) {
			assert.Contains(t, run(t, nil, "job", "try", "-config-dir", triedDir(t, keys), "it").err, want, "verdict")
		})
	}
}

func TestCrontabEntriesDoNotGetPipefail(t *testing.T) {
	crontab := filepath.Join(t.TempDir(), "crontab")
	require.NoError(t, os.WriteFile(crontab, []byte("@daily false | cat\n@daily echo warning >&2\n@daily echo error >&2 | cat\n"), 0o600))
	dir := jobsDir(t, "include: ["+crontab+"]")
	for name, code := range map[string]int{"crontab:1": exitOK, "crontab:2": exitOK, "crontab:3": exitFailed} {
		assert.Equal(t, code, run(t, nil, "job", "try", "-config-dir", dir, name).code, "exit code for %s", name)
	}
}

func TestConfigShowHasTheDefaultsThatDependOnOtherKeys(t *testing.T) {
	for keys, want := range map[string]string{
		`command: "a | b"`:                                                      `failsWhen.producesStderr +built in +false`,
		`command: "a | b", shell: /bin/sh`:                                      `failsWhen.producesStderr +built in +true`,
		`command: a, failsWhen: {producesStdout: true}`:                         `captureStdout +built in +true`,
		`command: a, onFailure: {retry: {maximumRetries: 1, initialDelay: 1h}}`: `maximumDelay +built in +3600`,
	} {
		dir := jobsDir(t, "jobs: [{name: it, schedule: manual, "+keys+"}]")
		assert.Regexp(t, want, run(t, nil, "config", "show", "-config-dir", dir).out, "values of a job with %s", keys)
	}
}

func TestMissingVariableKeepsARunFromStarting(t *testing.T) {
	t.Setenv("PRESENT", "demo")
	t.Setenv("EMPTY", "")
	for source, want := range map[string]string{
		`fromEnvVar: ABSENT`:                "",
		`fromEnvVar: ABSENT, default: ""`:   "[]\n",
		`fromEnvVar: ABSENT, default: all`:  "[all]\n",
		`fromEnvVar: PRESENT, default: all`: "[demo]\n",
		`fromEnvVar: EMPTY`:                 "[]\n",
	} {
		got := run(t, nil, "job", "try", "-config-dir", triedDir(t, `command: 'echo "[$TENANT]"', environment: {TENANT: {`+source+`}}`), "it")
		assert.Equal(t, want, got.out, "output with %s", source)
		if want == "" {
			got.expect(t, 126, nil, []string{"not started: variable TENANT: ABSENT is not set"})
		}
	}
}

func TestStepOutsideOfARoundNeedsItsValues(t *testing.T) {
	dir := jobsDir(t, `
jobs:
  - {name: load, schedule: manual, command: exit 0}
  - {name: announce, after: load, command: 'echo "[$ROWS]"', parameters: [{name: ROWS, from: load}]}
`)
	run(t, nil, "job", "try", "-config-dir", dir, "announce").expect(t, exitFailed, nil, []string{"ROWS is required"})
	run(t, nil, "job", "try", "-config-dir", dir, "announce", "-set", "ROWS=").expect(t, exitOK, []string{"[]\n"}, []string{"success"})
}
