package run

import (
	"os"
	"path/filepath"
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
