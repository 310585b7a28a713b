package command

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

func TestWaitPrintsALongLineAsItWasStored(t *testing.T) {
	t.Parallel()
	const jobs = "\njobs: [{name: j, command: 'echo a; printf %01200000d 0; echo; echo b', schedule: manual, captureStdout: true}]\n"
	want := "a\n" + strings.Repeat("0", 1_200_000) + "\nb\n"
	for settings, warnings := range map[string]int{
		"dataDir: " + t.TempDir():                                0,
		"dataDir: " + t.TempDir() + "\nhistory: {maxOutput: 1M}": 1,
		"": 1,
	} {
		r := run(t, runningAgent(t, settings+jobs), "job", "run", "-wait", "j")
		if r.code != base.ExitOK || strings.Count(r.err, "line 2 is incomplete") != warnings {
			t.Errorf("%q: exit code %d, %s", settings, r.code, r.err)
		}
		if whole := warnings == 0; (r.out == want) != whole || !strings.HasSuffix(r.out, "0\nb\n") {
			t.Errorf("%q: %d of %d bytes", settings, len(r.out), len(want))
		}
	}
}

func TestUnwritableOutputEndsAWaitButNotARoll(t *testing.T) {
	reader, closed := io.Pipe()
	require.NoError(t, reader.Close())
	for options, want := range map[string]int{"-node a -wait": base.ExitFailed, "-node a -wait -batch 1": base.ExitOK} {
		hosts := &scriptedHosts{job: api.Job{Name: "j"}, names: []string{"a"}}
		env := base.Env{Stdout: closed, Stderr: io.Discard, Getenv: func(string) string { return "" }, Now: time.Now, Terminal: base.IsTerminal[io.Writer]}
		code := Run(strings.Fields("job run j -address "+hosts.serve(t)+" "+options), env)
		assert.Equal(t, want, code, "exit code with %s", options)
	}
}
