package control

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

func TestOutputContinuesAfterABreakWithinALine(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		_, _ = io.WriteString(w, "id: run-0.4\nevent: line\ndata: {\"line\": \"half\", \"partial\": true}\n\n")
	}))
	defer server.Close()
	client, err := api.NewClient(api.ClientConfig{Address: server.URL})
	require.NoError(t, err)
	var stdout, stderr strings.Builder
	env := base.Env{Stdout: &stdout, Stderr: &stderr, Terminal: base.IsTerminal[io.Writer]}
	c := &base.Command{Env: env, Job: "j"}
	c.Client = client
	out := runOutput{jobRun: &jobRun{Command: c}, run: "run"}

	require.NoError(t, out.take(t.Context(), api.LogLine{ID: "run-2", Line: "next"}))
	assert.Equal(t, "half\nnext\n", stdout.String(), "output")
	assert.Contains(t, stderr.String(), "line 1 is incomplete", "warnings")
}
