package run

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The expected texts are the output of dash.
func TestBashStandsInForDash(t *testing.T) {
	t.Parallel()
	startup := filepath.Join(t.TempDir(), ".bashrc")
	require.NoError(t, os.WriteFile(startup, []byte("echo startup file"), 0o600))
	for line, want := range map[string]string{
		`echo 'a\tb'  c | cat`:                                     "a\tb c\n",
		`echo -n a | cat`:                                          "a",
		`echo -e a | cat`:                                          "-e a\n",
		`echo 'a\c' b | cat`:                                       "a",
		`set -u; echo | cat`:                                       "\n",
		`IFS=:; echo a b | cat; echo $IFS.`:                        "a b\n .\n",
		`echo {a,b} "$0" | cat`:                                    "{a,b} /bin/sh\n",
		`echo '\u0022 \x41 \E \\u0022 \\\x41 \0101 \' | cat`:       `\u0022 \x41 \E \u0022 \\x41 A \` + "\n",
		`printf '\x41\"%s\n' a; printf '%b\n' '\u0022'`:            `\x41\"a` + "\n" + `\u0022` + "\n",
		`echo "[$UID$RANDOM$BASH]"; env | grep -c ^UID=`:           "[]\n0\n",
		`UID=7 GROUPS='a b' SECONDS=x; echo $UID $GROUPS $SECONDS`: "7 a b x\n",
		`set -eu; echo -n "$(seq 40000)\u" | wc -c`:                "228895\n",
		`{ set -x; echo a; : b; } 2>&1`:                            "+ echo a\na\n+ : b\n",
		`echo $EUID`:                                               "of-the-job\n",
		`false | cat; echo $?`:                                     "1\n", // only this differs
	} {
		spec := shell("")
		spec.Env = append(spec.Env, "BASH_ENV="+startup, "HOME="+filepath.Dir(startup), "SSH_CLIENT=set", "EUID=of-the-job")
		spec.Argv, spec.Env = Shell{Program: "/bin/bash", Pipefail: true, standsIn: true}.Command(line, spec.Env)
		assert.Equal(t, want, finish(t, Start(spec)).Stdout.Text, "output of %s", line)
	}
}

func TestBashTellsTheLineOfAFailure(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"true\nfalse\ntrue":                     "2",
		"true\nx=$(\nfalse)":                    "3",
		"f() {\nfalse\n}\nf":                    "2",
		"true\necho a >/dev/full":               "2",
		"true\nprintf a >/dev/full":             "2",
		"trap false EXIT\nfalse":                "2",
		"set +e\nfalse\nset -e\nfalse":          "4",
		"(false) & wait\nfalse || true\nexit 1": "",
		"true\necho false >lib\n. ./lib":        "",
	} {
		for _, standsIn := range []bool{false, true} {
			spec := shell("")
			spec.Dir = t.TempDir()
			file := filepath.Join(spec.Dir, "values")
			require.NoError(t, os.WriteFile(file, nil, 0o600))
			bash := Shell{Program: "/bin/bash", ErrExit: true, TellsLine: true, ErrTrace: true, standsIn: standsIn}
			spec.Argv, spec.Env = bash.Command(text, append(spec.Env, OutputVariable+"="+file))
			assert.Equal(t, 1, finish(t, Start(spec)).ExitCode, "exit code of %q", text)
			told, err := os.ReadFile(file)
			require.NoError(t, err)
			assert.Equal(t, want, strings.TrimSpace(strings.TrimPrefix(string(told), FailedLinePrefix)), "line of %q; stands in: %t", text, standsIn)
		}
	}
}

func TestScriptRunsItsSetupWithoutPassingItOn(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "script")
	require.NoError(t, os.WriteFile(file, []byte(SetupCall+`echo "a\tb[$UID]"; env | grep -c `+setupVariable), 0o600))
	spec := shell("")
	spec.Argv, spec.Env = Shell{Program: "/bin/bash", standsIn: true}.Script([]string{file}, spec.Env)
	assert.Equal(t, "a\tb[]\n0\n", finish(t, Start(spec)).Stdout.Text)
}
