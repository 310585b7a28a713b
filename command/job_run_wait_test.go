package command

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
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
		if r.code != ExitOK || strings.Count(r.err, "line 2 is incomplete") != warnings {
			t.Errorf("%q: exit code %d, %s", settings, r.code, r.err)
		}
		if whole := warnings == 0; (r.out == want) != whole || !strings.HasSuffix(r.out, "0\nb\n") {
			t.Errorf("%q: %d of %d bytes", settings, len(r.out), len(want))
		}
	}
}

func TestOutputContinuesAfterABreakWithinALine(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		_, _ = io.WriteString(w, "id: run-0.4\nevent: line\ndata: {\"line\": \"half\", \"partial\": true}\n\n")
	}))
	defer server.Close()
	client, err := api.NewClient(api.ClientConfig{Address: server.URL})
	require.NoError(t, err)
	var stdout, stderr strings.Builder
	env := Env{Stdout: &stdout, Stderr: &stderr, Terminal: IsTerminal[io.Writer]}
	c := &Command{Env: env, Job: "j"}
	c.Client = client
	out := runOutput{jobRun: &jobRun{Command: c}, run: "run"}

	require.NoError(t, out.take(t.Context(), api.LogLine{ID: "run-2", Line: "next"}))
	assert.Equal(t, "half\nnext\n", stdout.String(), "output")
	assert.Contains(t, stderr.String(), "line 1 is incomplete", "warnings")
}

func TestUnwritableOutputEndsAWaitButNotARoll(t *testing.T) {
	reader, closed := io.Pipe()
	require.NoError(t, reader.Close())
	for options, want := range map[string]int{"-node a -wait": ExitFailed, "-node a -wait -batch 1": ExitOK} {
		hosts := &scriptedHosts{job: api.Job{Name: "j"}, names: []string{"a"}}
		env := Env{Stdout: closed, Stderr: io.Discard, Getenv: func(string) string { return "" }, Now: time.Now, Terminal: IsTerminal[io.Writer]}
		code := Run(strings.Fields("job run j -address "+hosts.serve(t)+" "+options), env)
		assert.Equal(t, want, code, "exit code with %s", options)
	}
}
