package deploy

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The image has the settings of the Dockerfile.
func TestImageConfig(t *testing.T) {
	want := readImage(t)
	var images []struct {
		HealthCheck struct{ Test []string }
		Config      struct {
			User, StopSignal string
			Entrypoint, Cmd  []string
		}
	}
	if err := json.Unmarshal([]byte(mustPodman(t, "image", "inspect", requireImage(t))), &images); err != nil {
		t.Fatal(err)
	}
	got := images[0]
	assert.Equal(t, want.entrypoint, got.Config.Entrypoint, "entry point")
	assert.Equal(t, want.command, got.Config.Cmd, "command")
	assert.Equal(t, append([]string{"CMD"}, want.healthcheck...), got.HealthCheck.Test, "health check")
	assert.Equal(t, "SIGTERM", got.Config.StopSignal, "stop signal")
	assert.Equal(t, "root", got.Config.User, "user")
}

// healthCommand is needed for the image of a release, because Podman ignores the health check of an OCI image.
const healthCommand = "--health-cmd=yacron2 job list"

// alone is one container of the image.
type alone struct {
	t    *testing.T
	name string
}

// runAlone starts a container with a configuration directory, detached.
func runAlone(t *testing.T, dir string, options ...string) *alone {
	t.Helper()
	dir, err := filepath.Abs(dir)
	if err != nil {
		t.Fatal(err)
	}
	c := &alone{t: t, name: projectName(t)}
	words := append([]string{"run", "--detach", "--replace", "--pull=never", "--name=" + c.name, "--volume=" + dir + ":/etc/yacron2.d:ro"}, options...)
	mustPodman(t, append(words, requireImage(t))...)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("printed:\n%s", c.printed())
		}
		mustPodman(t, "rm", "--force", "--ignore", "--time=0", "--volumes", c.name)
	})
	testcluster.Eventually(t, "a healthy container", c.healthy)
	return c
}

// configDir returns a directory with one configuration file, which every account can read.
func configDir(t *testing.T, config string) string {
	t.Helper()
	dir := t.TempDir()
	testutil.Must(t, os.Chmod(dir, 0o755))
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "agent.yaml"), []byte(config), 0o644))
	return dir
}

// healthy runs the image's health check.
func (c *alone) healthy() error {
	_, err := runPodman("healthcheck", "run", c.name)
	return err
}

func (c *alone) printed() string {
	out, err := exec.Command("podman", "logs", c.name).CombinedOutput()
	if err != nil {
		return err.Error()
	}
	return string(out)
}

func (c *alone) says(text string) func() error {
	return func() error {
		if !strings.Contains(c.printed(), text) {
			return fmt.Errorf("never printed %q", text)
		}
		return nil
	}
}

func (c *alone) sh(script string) string {
	c.t.Helper()
	return strings.TrimSpace(mustPodman(c.t, "exec", c.name, "sh", "-ec", script))
}

// stop ends the container as its engine does, and returns its exit code.
func (c *alone) stop() string {
	c.t.Helper()
	mustPodman(c.t, "stop", "--time=60", c.name)
	return strings.TrimSpace(mustPodman(c.t, "inspect", "--format={{.State.ExitCode}}", c.name))
}

// Run the example as its header comment describes.
func TestImageAlone(t *testing.T) {
	t.Parallel()
	c := runAlone(t, filepath.Join(root, "example", "docker", "alone"), "--env=YACRON2_HTTP_TOKEN=secret",
		"--publish=127.0.0.1::8080", "--volume=alone:/var/lib/yacron2")
	address := strings.TrimSpace(mustPodman(t, "port", c.name, "8080/tcp"))
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address+"/version", nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer secret")
	resp, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	version, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	assert.NotEmpty(t, version, "version on the published port")
	assert.Equal(t, c.sh("yacron2 version"), string(version), "version on the published port")
	testcluster.Eventually(t, "a job at its local time", c.says("+0900"))

	// PID 1 must reap a job's orphans, or they remain zombies.
	if first := c.sh("cat /proc/1/comm"); first != "yacron2" {
		t.Errorf("the first process is %s", first)
	}
	var left string
	testcluster.Eventually(t, "a job that leaves a process", func() error {
		_, after, found := strings.Cut(c.printed(), "left ")
		if left, _, _ = strings.Cut(after, "\n"); !found || left == "" {
			return errors.New("nothing was left")
		}
		return nil
	})
	testcluster.Eventually(t, "the orphan is reaped", func() error {
		return testcluster.Expect("its parent and state", c.sh(`sed -n '/^PPid\|^State/p' /proc/`+left+`/status 2>/dev/null || true`), "")
	})
	if zombies := c.sh(`grep -l '^State:.Z' /proc/[0-9]*/status || true`); zombies != "" {
		t.Errorf("zombies: %s", zombies)
	}

	if code := c.stop(); code != "0" {
		t.Errorf("ended with %s", code)
	}
	mustPodman(t, "start", c.name)
	testcluster.Eventually(t, "a healthy container", c.healthy)
	if n := c.sh("yacron2 job history greet | grep -c success"); n == "0" {
		t.Error("the volume kept no history")
	}
}

const awaitedJobs = `
web: {listen: ["http://127.0.0.1:8080"]}
dataDir: /var/lib/yacron2
defaults: {captureStdout: true}
jobs:
  - name: long
    schedule: "@reboot"
    command: echo "begun by $(id -u)"; while test ! -e /tmp/go; do sleep 0.1; done; echo ended
`

// SIGTERM waits for running jobs. The agent can run as the user nobody.
func TestImageStops(t *testing.T) {
	t.Parallel()
	dir := configDir(t, awaitedJobs)
	for user, id := range map[string]string{"root": "0", "nobody": "65534"} {
		t.Run(user, func(t *testing.T) {
			c := runAlone(t, dir, "--user="+user, "--network=none")
			testcluster.Eventually(t, "a job", c.says("begun by "+id))
			mustPodman(t, "kill", "--signal=TERM", c.name)
			testcluster.Eventually(t, "no new firings", c.says("stopping"))
			testcluster.Eventually(t, "health while a job is awaited", c.healthy)
			c.sh("touch /tmp/go")
			if code := strings.TrimSpace(mustPodman(t, "wait", c.name)); code != "0" {
				t.Errorf("ended with %s", code)
			}
			if err := c.says("ended")(); err != nil {
				t.Error(err)
			}
		})
	}
}

const readyJobs = `
web: {listen: ["http://127.0.0.1:8080"]}
dataDir: /var/lib/yacron2
jobs:
  - name: call
    schedule: "* * * * * * *"
    command: echo "$(curl -fsS http://localhost:8080/health) for $(id -un) at $(TZ=Asia/Tokyo date +%z)"
`

// Jobs find curl, trusted certificates, accounts and time zones, also without root.
func TestImageIsReadyForUse(t *testing.T) {
	dir := configDir(t, readyJobs)
	c := runAlone(t, dir, "--user=nobody", "--network=none", healthCommand)
	testcluster.Eventually(t, "a job that uses curl", c.says("ok for nobody at +0900"))
	c.sh("openssl x509 -noout -in /etc/ssl/certs/ca-certificates.crt; awk 1 /etc/group; mktemp")
	c.sh("cd /usr/share/doc/yacron2 && grep -q MIT LICENSE && grep -q MPL-2.0 THIRD_PARTY_LICENSES.txt")
	c.sh("/usr/bin/bash -c /usr/bin/date; /bin/env which curl")
	mustPodman(t, "exec", "--user=root", c.name, "sh", "-ec", "runuser -u nobody true; su -s /bin/sh -c true nobody")
}
