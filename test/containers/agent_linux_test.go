package containers

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// agent is an agent with its own directory.
type agent struct {
	tb          testing.TB
	binary, dir string
	env         []string
	process     *exec.Cmd
}

// newAgent writes the configuration of an agent. In jobs, DIR stands for the agent's directory, and REGISTRY for the registry.
// A job that begins with its name runs only on request. Containers that mount DIR/shared at /shared exchange files with the test.
func newAgent(tb testing.TB, e *engine, jobs string) *agent {
	dir, err := os.MkdirTemp("/run", "")
	require.NoError(tb, err)
	a := &agent{tb: tb, binary: testcluster.Binary(tb), dir: dir}
	a.env = []string{"DOCKER_HOST=" + e.DaemonHost(), "DOCKER_CONFIG=" + dir, "YACRON2_HTTP_ADDR=unix://" + dir + "/api.sock", "OF_AGENT=yes"}
	require.NoError(tb, os.Mkdir(a.shared(""), 0o755))
	const head = `dataDir: DIR/data
web: {listen: ["unix://DIR/api.sock"]}
defaults: {captureStdout: true, concurrencyPolicy: Forbid}
jobs:`
	jobs = strings.ReplaceAll(jobs, "\n  - name:", "\n  - schedule: manual\n    name:")
	writeFile(tb, dir+"/config/jobs.yaml", strings.NewReplacer("DIR", dir, "REGISTRY", e.address).Replace(head+jobs+"\n"))
	tb.Cleanup(func() {
		if log, _ := os.ReadFile(dir + "/log"); tb.Failed() {
			tb.Logf("log of the agent:\n%s", log)
		}
	})
	return a
}

func startAgent(tb testing.TB, e *engine, jobs string) *agent {
	a := newAgent(tb, e, jobs)
	a.start()
	return a
}

func (a *agent) start() {
	log, err := os.OpenFile(a.dir+"/log", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	require.NoError(a.tb, err)
	defer log.Close()
	a.process = exec.Command(a.binary, "agent", "-config-dir", a.dir+"/config")
	a.process.Env, a.process.Stdout, a.process.Stderr = append(os.Environ(), a.env...), log, log
	require.NoError(a.tb, a.process.Start())
	a.tb.Cleanup(a.kill)
	a.awaitOutput("SCHEDULE", "job", "list")
}

func (a *agent) kill() {
	a.process.Process.Kill()
	a.process.Wait()
}

// signal sends a signal to the agent, and waits until it has logged a text.
func (a *agent) signal(sig os.Signal, logged string) {
	a.tb.Helper()
	require.NoError(a.tb, a.process.Process.Signal(sig))
	patient.Await(a.tb, "the agent logs: "+logged, func() bool {
		log, _ := os.ReadFile(a.dir + "/log")
		return strings.Contains(string(log), logged)
	})
}

// killHelpers kills the processes that carry the output of the agent's runs.
func (a *agent) killHelpers() {
	helpers := processesWith("-container-helper " + a.dir)
	require.NotEmpty(a.tb, helpers, "helpers")
	for _, pid := range helpers {
		syscall.Kill(pid, syscall.SIGKILL)
	}
}

// command runs a command of yacron2, and returns both its streams.
func (a *agent) command(args ...string) (output string, ok bool) {
	ctx, cancel := context.WithTimeout(a.tb.Context(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, a.binary, args...)
	cmd.Env = append(os.Environ(), a.env...)
	text, err := cmd.CombinedOutput()
	return string(text), err == nil
}

func (a *agent) must(args ...string) string {
	a.tb.Helper()
	output, ok := a.command(args...)
	require.True(a.tb, ok, "%v should succeed:\n%s", args, output)
	return output
}

// fails runs a job, and checks that it fails with a text.
func (a *agent) fails(job, text string) {
	a.tb.Helper()
	output, ok := a.command("run", "-wait", job)
	assert.False(a.tb, ok, "%s should fail:\n%s", job, output)
	assert.Contains(a.tb, output, text, "output of %s", job)
}

// prints runs a job, and checks that it succeeds with a text.
func (a *agent) prints(job, text string) {
	a.tb.Helper()
	assert.Contains(a.tb, a.must("run", "-wait", job), text, "output of %s", job)
}

// awaitOutput repeats a command until its output contains a text, and returns the output.
func (a *agent) awaitOutput(text string, args ...string) (output string) {
	a.tb.Helper()
	found := patient.Until(func() bool {
		output, _ = a.command(args...)
		return strings.Contains(output, text)
	})
	require.True(a.tb, found, "%v should print %q:\n%s", args, text, output)
	return output
}

func (a *agent) awaitRecord(job, text string) string {
	a.tb.Helper()
	return a.awaitOutput(text, "job", "history", job)
}

// expectRunning checks that Forbid refuses a second run of a job.
func (a *agent) expectRunning(job string) {
	a.tb.Helper()
	output, ok := a.command("run", job)
	assert.False(a.tb, ok, "a second run of %s should be refused:\n%s", job, output)
	assert.Contains(a.tb, output, "may not overlap", "refusal of %s", job)
}

func (a *agent) shared(name string) string { return filepath.Join(a.dir, "shared", name) }
func (a *agent) binds() []string           { return []string{a.shared("") + ":/shared"} }
func (a *agent) touch(name string)         { writeFile(a.tb, a.shared(name), "") }

func (a *agent) read(name string) string {
	text, _ := os.ReadFile(a.shared(name))
	return string(text)
}

func (a *agent) awaitFile(name string) {
	a.tb.Helper()
	patient.Await(a.tb, "a job writes "+name, func() bool { return a.read(name) != "" })
}

// processesWith returns the processes in any container or on the host whose command lines contain a text.
func processesWith(text string) (pids []int) {
	files, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, file := range files {
		if line, _ := os.ReadFile(file); strings.Contains(strings.ReplaceAll(string(line), "\x00", " "), text) {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
			pids = append(pids, pid)
		}
	}
	return pids
}

// lacksPipefail reports whether the shell of the image "dash" lacks that option, as in Debian 12.
func lacksPipefail(tb testing.TB) bool {
	return exec.Command(testutil.Program(tb, "dash", "dash"), "-c", "set -o pipefail").Run() != nil
}
