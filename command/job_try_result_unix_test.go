//go:build unix

package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/command/base"
)

// These tests follow the defaults that decide the result of a run, from the file to a real process.

func TestResultOfARun(t *testing.T) {
	const succeeded, complained = "success, took", "wrote to standard error"
	t.Chdir(t.TempDir())
	for keys, want := range map[string]string{
		`command: "echo warning >&2"`:                                     succeeded,
		`command: "echo a >&2 | cat"`:                                     succeeded,
		`command: "echo a >&2 | cat", shell: /bin/sh`:                     succeeded,
		`command: [sh, -ec, "echo a >&2 | cat"]`:                          succeeded,
		`command: "echo ERROR", failsWhen: {producesStdout: on}`:          "wrote to standard output",
		`command: "yes | head -n 1 >&2", failsWhen: {producesStderr: on}`: complained,

		`command: [/nowhere/at-all], failsWhen: {nonzeroReturn: off}`:                  "not started: ",
		`command: "sleep 60", executionTimeout: 0.01, failsWhen: {nonzeroReturn: off}`: "timed out after",
		`command: "exit 127", failsWhen: {nonzeroReturn: off}`:                         "success",

		// The first unhandled failure ends the command.
		`command: "(exit 22); exit 0"`:                            "exited with code 22",
		`command: "(exit 22) | gzip >/dev/null; exit 0"`:          "exited with code 22",
		`command: "(exit 22) | cat || exit 3"`:                    "exited with code 3",
		`command: "(exit 22) | cat; exit 0", shell: ""`:           "exited with code 22",
		`command: "(exit 22) | cat; exit 0", shell: bash`:         "exited with code 22",
		`command: "if yes | grep -q y; then (exit 22) | cat; fi"`: "exited with code 22",
		`command: "(exit 141) | cat"`:                             "exited with code 141",
		`command: "echo a | grep b | cat"`:                        "exited with code 1",

		// A final grep or head decides alone.
		`command: "yes | head -n 1 && exit 3; : | :"`: "exited with code 3",
		`command: "(exit 22) | head; : | :"`:          succeeded,
		`command: "echo a | grep b; exit 0"`:          "exited with code 1",

		// A grep that filters into a file is an ordinary part.
		`command: "(echo a; exit 22) | grep -v b >dump"`:      "exited with code 22",
		`command: "(echo a; exit 22) | grep a 1>>dump 2>&1"`:  "exited with code 22",
		`command: "(echo a; exit 22) | grep a >/dev/null"`:    succeeded,
		`command: "(echo a; exit 22) | grep a 2>errors"`:      succeeded,
		`command: "yes | grep -iq y >>log && exit 3; exit 4"`: "exited with code 3",
		`command: "yes | grep -m1 y >first"`:                  succeeded,
		`command: "yes | head -n 1 >first"`:                   succeeded,

		// So is a grep -v outside a condition.
		`command: "(echo a; exit 22) 2>&1 | grep -v b; exit 0"`: "exited with code 22",
		`command: "echo a | grep -v a; exit 0"`:                 "exited with code 1",

		// The cause says where the command has stopped.
		`command: "echo a\n(exit 22)\necho b"`:              "exited with code 22; stopped at its first failure",
		`command: "echo a\n(exit 22)\necho b", shell: bash`: "exited with code 22; stopped at its first failure, in line 2\n",
		`command: "echo a\n(exit 3)\nexit 3", shell: bash`:  "exited with code 3; stopped at its first failure, in line 2\n",
		`command: "echo a; exit 3"`:                         "exited with code 3\n",
		`command: "echo a; kill -9 $$"`:                     "ended by signal 9 (SIGKILL)\n",

		// The script or the job has made its own choice.
		`command: "set +e; (exit 22) | cat; exit 3"`:                           "exited with code 3",
		`command: "set +o pipefail; (exit 22) | cat"`:                          succeeded,
		`command: "(exit 22) | cat; (set +o pipefail; yes | true)"`:            "exited with code 22",
		`command: "set -euo pipefail; (exit 22) | head"`:                       "exited with code 22",
		`command: "(exit 22) | head; exit ${PIPESTATUS[0]}", shell: bash`:      "exited with code 22",
		`command: "(exit 22) | cat; false; exit 0", shell: /bin/sh`:            succeeded,
		`command: "(exit 24); (exit 3) | cat", failsWhen: {exceptCodes: [24]}`: "exited with code 3",
		`command: "false; echo late >&2", failsWhen: {nonzeroReturn: off}`:     complained,
	} {
		t.Run(keys, func(t *testing.T) {
			assert.Contains(t, run(t, nil, "job", "try", "-config-dir", triedDir(t, keys), "it").err, want, "verdict")
		})
	}
}

func TestCrontabEntriesRunAsWritten(t *testing.T) {
	crontab := filepath.Join(t.TempDir(), "crontab")
	const entry = "@daily false; echo warning >&2; false | cat\n"
	require.NoError(t, os.WriteFile(crontab, []byte(entry+"SHELL=/bin/bash\n"+entry), 0o600))
	dir := jobsDir(t, "include: ["+crontab+"]")
	for _, name := range []string{"crontab:1", "crontab:3"} {
		assert.Equal(t, base.ExitOK, run(t, nil, "job", "try", "-config-dir", dir, name).code, "exit code for %s", name)
	}
}

func TestTriedEnvironmentHasNoVariablesOfTheShell(t *testing.T) {
	got := run(t, nil, "job", "try", "-env", "-config-dir", triedDir(t, `command: "a | b"`), "it")
	assert.Contains(t, got.out, "YACRON2_JOB_NAME=it", "variables")
	assert.NotContains(t, got.out, "UID=", "variables")
}

func TestConfigShowHasTheDefaultsThatDependOnOtherKeys(t *testing.T) {
	for keys, want := range map[string]string{
		`command: a`:                                                            `\(runs with\) +built in +/bin/sh -e\n`,
		`command: "a | b", shell: bash`:                                         `\(runs with\) +built in +bash -e -o pipefail\n`,
		`command: "a | b", shell: /bin/sh`:                                      `\(runs with\) +built in +/bin/sh\n`,
		`command: a, failsWhen: {nonzeroReturn: false}`:                         `failsWhen.producesStderr +built in +true`,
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
	run(t, nil, "job", "try", "-config-dir", dir, "announce").expect(t, base.ExitFailed, nil, []string{"ROWS is required"})
	run(t, nil, "job", "try", "-config-dir", dir, "announce", "-set", "ROWS=").expect(t, base.ExitOK, []string{"[]\n"}, []string{"success"})
}

func TestResultOfAScript(t *testing.T) {
	const usesFiles = `. "${0%/*}/lib.sh"; test "$(cat "$YACRON2_FILES/lib.sh")" = code=7; test "$PWD" != "$YACRON2_FILES"; `
	for name, c := range map[string]struct{ script, keys, want string }{
		"an interpreter with an option":  {"#!/bin/sh -e\n" + usesFiles + `(exit $((code + $1))); exit 0`, "", "exited with code 9"},
		"an interpreter without options": {"#!/usr/bin/env sh\n(exit 3) | cat; false; exit 0", "", "success, took"},
		"the options of a command":       {usesFiles + `(exit $((code + $1))); exit 0`, "", "exited with code 9"},
		"a pipeline":                     {usesFiles + `(exit $((code + $1))) | cat; exit 0`, "", "exited with code 9"},
		"a pipeline that ends in head":   {usesFiles + `yes | head -n 1; (exit $((code + $1))) | cat; exit 0`, "", "exited with code 9"},
		"a guard for main":               {`main() { yes | head -n 1; exit 4; }; [[ $BASH_SOURCE != "$0" ]] || (return 0) || main`, ", shell: bash", "exited with code 4"},
		"its own name":                   {`yes | head -n 1; : | :; test "$0" = "$YACRON2_FILES/run"; exit $(ls -A "$YACRON2_FILES" | wc -l)`, "", "exited with code 2"},
		"the line of a failure":          {"f() {\n  yes | head -n 1\n  false | cat\n}\nf", ", shell: bash", "first failure, in line 3\n"},
		"a long script":                  {strings.Repeat("# a comment\n", 4<<10) + "(exit 5) | cat", "", "exited with code 5"},
		"the job's shell":                {"(exit 3) | cat; false; exit $1", ", shell: /bin/sh", "exited with code 2"},
		"a missing interpreter":          {"#!/nowhere/python\n", "", "program /nowhere/python not found"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := triedDir(t, "script: [run, 2], files: [lib.sh]"+c.keys)
			require.NoError(t, os.WriteFile(filepath.Join(dir, "run"), []byte(c.script), 0o600))
			require.NoError(t, os.WriteFile(filepath.Join(dir, "lib.sh"), []byte("code=7"), 0o600))
			assert.Contains(t, run(t, nil, "job", "try", "-config-dir", dir, "it").err, c.want, "verdict")
		})
	}
}
