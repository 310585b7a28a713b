//go:build linux

package releases

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// oldAgent is a node that runs the real program of a release.
type oldAgent struct {
	t       *testing.T
	binary  string
	dir     string // of the setup, and the working directory
	private string // a directory for the files that are not saved
	name    string
	address string // for its peers
	files   []string
	process *testcluster.Run
}

func (a *oldAgent) configDir() string { return a.name + "/config" }
func (a *oldAgent) dataDir() string   { return here + a.name + "/data" }
func (a *oldAgent) socket() string    { return filepath.Join(a.private, a.name+".sock") }
func (a *oldAgent) logFile() string   { return filepath.Join(a.private, a.name+".log") }

// program returns a command whose environment says nothing about this machine.
func (a *oldAgent) program(args ...string) *exec.Cmd {
	cmd := exec.Command(a.binary, args...)
	cmd.Dir, cmd.SysProcAttr = a.dir, testcluster.ProcessAttributes()
	cmd.Env = []string{"PATH=/usr/bin:/bin", "TZ=UTC", "USER=operator", testutil.NoSendmail, testutil.NoRegistry, "YACRON2_HTTP_ADDR=unix://" + a.socket()}
	return cmd
}

func (a *oldAgent) start() {
	require.NoError(a.t, os.MkdirAll(filepath.Join(a.dir, a.name, "data"), 0o700))
	args := []string{"agent", "-node-name", a.name, "-data-dir", a.dataDir(), "-config-dir", a.configDir()}
	for _, file := range a.files {
		args = append(args, "-config-file", file)
	}
	process, err := testcluster.Launch(a.program(args...), a.logFile(), nil)
	require.NoError(a.t, err)
	a.process = process
	a.t.Cleanup(func() {
		if process.Running() {
			a.end(syscall.SIGKILL)
		}
	})
	testcluster.Eventually(a.t, "the API of "+a.name, func() error {
		require.True(a.t, process.Running(), "%s should run", a.name)
		_, err := a.get("/jobs")
		return err
	})
}

func (a *oldAgent) end(signal syscall.Signal) {
	require.NoError(a.t, a.process.Cmd.Process.Signal(signal))
	testcluster.Eventually(a.t, "the end of "+a.name, func() error { return testcluster.Expect("running", a.process.Running(), false) })
}

func (a *oldAgent) printLogIfFailed() {
	if log, err := os.ReadFile(a.logFile()); err == nil && a.t.Failed() {
		a.t.Logf("log of %s:\n%s", a.name, log)
	}
}

// try runs a command of the release, whose words are separated by spaces.
func (a *oldAgent) try(format string, args ...any) (string, error) {
	line := fmt.Sprintf(format, args...)
	out, err := a.program(strings.Fields(line)...).Output()
	if exit, failed := errors.AsType[*exec.ExitError](err); failed {
		err = fmt.Errorf("%s: %w: %s%s", line, err, out, exit.Stderr)
	}
	return strings.TrimSpace(string(out)), err
}

// do repeats a command until it succeeds, because an agent refuses some commands while it starts.
func (a *oldAgent) do(format string, args ...any) (out string) {
	a.t.Helper()
	testcluster.Eventually(a.t, "a command on "+a.name, func() (err error) {
		out, err = a.try(format, args...)
		return err
	})
	return out
}

// get returns the decoded answer to a request.
func (a *oldAgent) get(path string) (answer any, err error) {
	client := http.Client{Timeout: testcluster.Patience, Transport: &http.Transport{DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", a.socket())
		}}}
	request, err := http.NewRequestWithContext(a.t.Context(), http.MethodGet, "http://localhost"+path, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Accept", "application/json")
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s: %s", path, response.Status, body)
	}
	return answer, errors.Join(err, json.Unmarshal(body, &answer))
}

// await waits until the answer to a request meets a condition, and returns it.
func await[T any](a *oldAgent, path string, condition func(T) bool) (out T) {
	a.t.Helper()
	testcluster.Eventually(a.t, path+" on "+a.name, func() error {
		answer, err := a.get(path)
		if out = convert[T](a.t, answer); err == nil && !condition(out) {
			return fmt.Errorf("the answer is %v", answer)
		}
		return err
	})
	return out
}
