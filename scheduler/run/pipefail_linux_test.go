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
		`echo 'a\tb'  c | cat`:              "a\tb c\n",
		`echo -n a | cat`:                   "a",
		`echo -e a | cat`:                   "-e a\n",
		`echo 'a\c' b | cat`:                "a",
		`set -u; echo | cat`:                "\n",
		`IFS=:; echo a b | cat; echo $IFS.`: "a b\n .\n",
		`echo {a,b} "$0" | cat`:             "{a,b} /bin/sh\n",
		`false | cat; echo $?`:              "1\n", // only this differs
	} {
		spec := shell("")
		spec.Argv = bashArgv("/bin/bash", line)
		spec.Env = append(spec.Env, "BASH_ENV="+startup, "HOME="+filepath.Dir(startup), "SSH_CLIENT=set")
		assert.Equal(t, want, finish(t, Start(spec)).Stdout.Text, "output of %s", line)
	}
}
