package doctest

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestReadme(t *testing.T) {
	testutil.LongCluster(t)
	t.Parallel()
	blocks := readBlocks(t, "../README.md")
	split := slices.IndexFunc(blocks, func(b block) bool { return b.heading == "Run the job on three machines" })
	require.Positive(t, split, "index of the first block for three machines")
	local, remote := blocks[:split], blocks[split:]

	m := newMachines(t, testcluster.Binary(t))
	followInCheckout(t, m, local)

	for _, node := range nodes {
		short := strings.TrimPrefix(node, "yacron-")
		for _, end := range []string{" ", "\n", ":/"} {
			replaceText(remote, " "+short+end, " "+node+end)
		}
		replaceText(remote, "ssh://"+short+" ", "ssh://"+node+" ")
		replaceText(remote, " "+short+":9443", " "+node+".example.org:9443")
	}
	m.follow(workstation, remote...)
	for _, node := range nodes {
		jobs, err := m.client(node).Jobs(t.Context())
		require.NoError(t, err)
		assert.Len(t, jobs, 1, "jobs on %s", node)
	}
}

// followInCheckout copies the source to the workstation, and runs the blocks there with the real make.
func followInCheckout(t *testing.T, m *machines, blocks []block) {
	dir := m.path(workstation, "")
	copySource(t, dir)
	ports := testcluster.FreePorts(t, 8)
	dashboard := fmt.Sprintf("127.0.0.1:%d", ports[0])
	replaceText(blocks, "127.0.0.1:8080", dashboard)
	env := append(os.Environ(),
		"MAKEFLAGS=",              // The variables of an outer make would take precedence.
		"PKGS=./internal/version", // One package is enough to check the target "test".
		"XDG_STATE_HOME="+m.path(workstation, "state"), // for the default data directory and socket
		fmt.Sprintf("DEMOFLAGS=-api-ports %d,%d,%d,%d -cluster-ports %d,%d,%d,%d",
			ports[0], ports[1], ports[2], ports[3], ports[4], ports[5], ports[6], ports[7]))

	for _, b := range blocks {
		if b.language == "yaml" {
			m.configure(b)
			continue
		}
		for _, c := range commandsOf(b) {
			command := func() *exec.Cmd {
				cmd := exec.Command("sh", "-c", "exec "+c.line)
				cmd.Dir, cmd.Env = dir, env
				return cmd
			}
			switch {
			case strings.Contains(c.line, "Ctrl-C"):
				defer c.keepRunning(t, command())()
			case readOnlyCommand.MatchString(c.line):
				m.await(b.heading, func() error { return c.run(command()) })
			default:
				require.NoError(t, c.run(command()))
			}
		}
	}

	response, err := http.Get("http://" + dashboard)
	require.NoError(t, err)
	defer response.Body.Close()
	assert.Equal(t, http.StatusOK, response.StatusCode, "status of the dashboard")
}

// copySource copies the files that a fresh clone would contain if all changes were committed.
func copySource(t *testing.T, dir string) {
	const script = `git ls-files -z --cached --others --exclude-standard | tar -cf - --null -T - | tar -xf - -C "$0"`
	cmd := exec.Command("sh", "-c", script, dir)
	cmd.Dir = filepath.Join("..", "..")
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "copying the source: %s", out)
	require.FileExists(t, filepath.Join(dir, "GNUmakefile"), "copying the source: %s", out)
}

// run runs the command once, and checks its exit code and its output.
func (c *typedCommand) run(cmd *exec.Cmd) error {
	output, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		return err
	}
	if code := cmd.ProcessState.ExitCode(); code != c.exitCode {
		return fmt.Errorf("%q should exit with %d, but exited with %d:\n%s", c.line, c.exitCode, code, output)
	}
	return c.checkOutput(string(output))
}

// keepRunning starts a command that runs until Ctrl-C, and waits for its output. It returns a function that stops the command.
func (c *typedCommand) keepRunning(t *testing.T, cmd *exec.Cmd) (stop func()) {
	log := filepath.Join(t.TempDir(), "output")
	process, err := testcluster.Launch(cmd, log, nil)
	require.NoError(t, err, "starting %q", c.line)
	stop = func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // make forwards this signal, but not SIGINT. The process may have exited.
		<-process.Exited
	}
	t.Cleanup(stop)

	const buildTime = 5 * time.Minute
	testcluster.EventuallyWithin(t, buildTime, c.line, func() error {
		require.True(t, process.Running(), "%q should keep running:\n%s", c.line, readFile(t, log))
		return c.checkOutput(readFile(t, log))
	})
	return stop
}
