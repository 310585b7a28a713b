package command

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestAgentSurvivesTheLossOfItsOutput(t *testing.T) {
	status := filepath.Join(t.TempDir(), "status")
	dir := configDir(t, map[string]string{"jobs.yaml": `
jobs:
  - name: writer
    schedule: "@reboot"
    command: echo hello && { yes || echo $? >` + status + `; } | true
`})
	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer w.Close()
	require.NoError(t, r.Close())
	agent := exec.CommandContext(t.Context(), os.Args[0], "agent", "-config-dir", dir)
	agent.Env = append(os.Environ(), asProgram+"=1")
	agent.Stdout, agent.Stderr = w, w
	require.NoError(t, agent.Start())

	var code []byte
	testutil.Await(t, "the job", func() bool {
		code, _ = os.ReadFile(status)
		return len(code) > 0
	})
	assert.Equal(t, "141\n", string(code), "a job's own closed pipe should still raise SIGPIPE")
	require.NoError(t, agent.Process.Signal(syscall.SIGTERM))
	assert.NoError(t, agent.Wait(), "end of the agent")
}
