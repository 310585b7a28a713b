package shelltext

import (
	"bufio"
	"cmp"
	"io"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// shellCommand returns the command that runs a text in a shell, with the result of Analyze.
func shellCommand(t *testing.T, shell []string, text string) *exec.Cmd {
	t.Helper()
	o := Analyze(text, true).Options
	cmd := exec.CommandContext(t.Context(), shell[0], shell[1:]...)
	if o.ErrExit {
		cmd.Args = append(cmd.Args, "-e")
	}
	if o.Pipefail {
		cmd.Args = append(cmd.Args, "-o", "pipefail")
	}
	cmd.Args = append(cmd.Args, "-c", cmp.Or(o.Rewritten, text))
	return cmd
}

func TestWrappedWritersSeeWhatTheyWouldSee(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`(exit 7) || echo "code $?" | head`:                 "code 7\n",
		`set -e; (exit 7) || echo "code $?" | head`:         "code 7\n",
		`set -e; { echo a; false; echo b; } | head; echo c`: "a\nc\n",
		`sleep 9 >&- & jobs | grep -c Running; kill $!`:     "1\n",
		`sleep 9 >&- & jobs -r | cat | grep -c .; kill $!`:  "1\n",
		// This job's line is larger than a pipe, so jobs is still writing when its reader exits.
		`{ read -r -t 9 <> <(:) ` + strings.Repeat("x", 100<<10) + `; } >&- & jobs | head -c 1; kill $!`: "[",
	} {
		out, err := shellCommand(t, []string{"bash"}, text+"\n: | :").Output()
		assert.NoError(t, err, "result of %.80s", text)
		assert.Equal(t, want, string(out), "output of %.80s", text)
	}
}

// outputAfterSIGTERM sends SIGTERM to all processes of a command after its first line of output, and returns the rest.
func outputAfterSIGTERM(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	pipe, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	out := bufio.NewReader(pipe)
	_, err = out.ReadString('\n')
	require.NoError(t, err, "first line")
	require.NoError(t, syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM))
	rest, err := io.ReadAll(out)
	require.NoError(t, err)
	assert.Error(t, cmd.Wait(), "result")
	return string(rest)
}

func TestTrapForExitRunsAfterSIGTERM(t *testing.T) {
	t.Parallel()
	const work = `sh -c 'echo ready; exec sleep 30'; echo continued`
	for _, shell := range [][]string{{"/bin/sh"}, {"bash"}, {testutil.Program(t, "busybox", "busybox"), "sh"}} {
		for text, want := range map[string]string{
			`trap 'echo cleanup' EXIT; ` + work:                               "cleanup\n",
			`set +e; false || trap -- 'echo cleanup' 0 2>&1; ` + work:         "cleanup\n",
			`2>&1 trap 'echo cleanup' EXIT; ` + work:                          "cleanup\n",
			`f() { trap 'echo cleanup' EXIT; ` + work + `; }; (f); echo no`:   "cleanup\n",
			`code="trap 'echo cleanup' EXIT"; eval "$code"; ` + work:          "cleanup\n",
			`trap 'echo own; exit 1' TERM; trap 'echo cleanup' EXIT; ` + work: "own\ncleanup\n",
			`trap 'echo cleanup' EXIT; ` + work + "\n'unclosed":               "cleanup\n",
		} {
			assert.Equal(t, want, outputAfterSIGTERM(t, shellCommand(t, shell, text)), "output in %s of %s", shell, text)
		}
	}
}

func TestTrapOfBashCanStopAProgramThatIgnoresSIGTERM(t *testing.T) {
	t.Parallel()
	const text = `trap 'kill -KILL 0' EXIT; sh -c 'trap "" TERM; echo ready; sleep 30; echo survived'`
	assert.Empty(t, outputAfterSIGTERM(t, shellCommand(t, []string{"bash"}, text)), "output after the signal")
}
