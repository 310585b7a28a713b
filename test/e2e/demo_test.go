package e2e

import (
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// demoCommand prepares the demo on ports and in a folder of its own.
func demoCommand(t *testing.T) (cmd *exec.Cmd, out *testutil.Buffer, dir string, ports []int) {
	t.Helper()
	ports = testcluster.FreePorts(t, 8)
	out, dir = new(testutil.Buffer), t.TempDir()
	cmd = exec.Command(testcluster.DemoBinary(t), "-binary", testcluster.Binary(t), "-dir", dir,
		"-api-ports", fmt.Sprintf("%d,%d,%d,%d", ports[0], ports[1], ports[2], ports[3]),
		"-cluster-ports", fmt.Sprintf("%d,%d,%d,%d", ports[4], ports[5], ports[6], ports[7]))
	cmd.Stdout, cmd.Stderr = out, out
	return cmd, out, dir, ports
}

// "make demo" starts a cluster that runs jobs, and stops it on Ctrl-C.
func TestDemo(t *testing.T) {
	testutil.Long(t, "it builds the demo")
	t.Parallel()
	cmd, out, dir, ports := demoCommand(t)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = cmd.Wait() // the result is in cmd.ProcessState
	}()
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // unless it has ended
		<-ended
		if t.Failed() {
			t.Logf("the demo's output:\n%s", out)
		}
	})

	for _, pattern := range []string{
		`Three voters and a worker run, and yacron-a leads them`,
		`members -address http://127\.0\.0\.1:` + fmt.Sprint(ports[0]),
		`(?m)^yacron-a \| tick-leader-only, the firing of 20\d\d-`,
		`(?m)^yacron-a \| tick-prefer-leader, `,
		`(?m)^yacron-a \| tick-every-node, `,
		`(?m)^yacron-b \| tick-every-node, `,
		`(?m)^yacron-c \| tick-every-node, `,
		`(?m)^yacron-w \| tick-every-node, `,
		`(?m)^yacron-w \| tick-on-worker, `,
		`(?m)^yacron-c \| tick-spread, `,
	} {
		testcluster.Eventually(t, "the demo's output", func() error {
			if regexp.MustCompile(pattern).MatchString(out.String()) {
				return nil
			}
			return fmt.Errorf("no line like %q", pattern)
		})
	}
	for _, port := range ports[:4] {
		stdout, stderr, code := testcluster.Command(t, "leader", "-address", fmt.Sprintf("127.0.0.1:%d", port))
		if code != 0 || !strings.Contains(stdout, "yacron-a") {
			t.Errorf("leader at port %d: exit code %d, %q, %q", port, code, stdout, stderr)
		}
	}
	// The agents start jobs only with the token that the demo prints.
	run := []string{"job", "run", "-address", fmt.Sprintf("127.0.0.1:%d", ports[0]), "tick-leader-only"}
	if _, stderr, code := testcluster.Command(t, run...); code == 0 {
		t.Errorf("a job was started without a token: %s", stderr)
	}
	if m := regexp.MustCompile(`YACRON2_HTTP_TOKEN=(\w+)`).FindStringSubmatch(out.String()); m == nil {
		t.Error("the demo prints no token")
	} else {
		run = append(run, "-token", m[1])
	}
	if _, stderr, code := testcluster.Command(t, run...); code != 0 {
		t.Errorf("job run: exit code %d, %q", code, stderr)
	}
	if stdout, stderr, code := testcluster.Command(t, "validate", "-strict", "-config-dir", filepath.Join(dir, "yacron-a", "config")); code != 0 {
		t.Errorf("validate: exit code %d, %s%s", code, stdout, stderr)
	}

	if err := cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	<-ended
	if !cmd.ProcessState.Success() {
		t.Errorf("after Ctrl-C: %v, want exit code 0", cmd.ProcessState)
	}
	expectFreePorts(t, ports)
}

// The demo survives the end of a pipeline, and stops its agents when its terminal is closed.
func TestDemoWithoutAReader(t *testing.T) {
	testutil.Long(t, "it builds the demo")
	t.Parallel()
	cmd, _, _, ports := demoCommand(t)
	cmd.Stdout = nil
	pipe, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Process.Signal(syscall.SIGTERM) }) // unless it has ended
	require.NoError(t, pipe.Close())
	testcluster.Eventually(t, "the leader", func() error {
		_, _, code := testcluster.Command(t, "leader", "-address", fmt.Sprintf("127.0.0.1:%d", ports[0]))
		return testcluster.Expect("exit code", code, 0)
	})

	require.NoError(t, cmd.Process.Signal(syscall.SIGHUP))
	require.NoError(t, cmd.Wait())
	expectFreePorts(t, ports)
}

func expectFreePorts(t *testing.T, ports []int) {
	t.Helper()
	for _, port := range ports {
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil {
			t.Errorf("something is left behind: %v", err)
			continue
		}
		l.Close()
	}
}

// A port conflict is reported before anything starts.
func TestDemoPortTaken(t *testing.T) {
	testutil.Long(t, "it builds the demo")
	t.Parallel()
	cmd, out, _, ports := demoCommand(t)
	l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", ports[1]))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if err := cmd.Run(); err == nil || cmd.ProcessState.ExitCode() != 1 {
		t.Errorf("exit code %d, want 1", cmd.ProcessState.ExitCode())
	}
	if want := fmt.Sprintf("port %d of 127.0.0.1 can't be used", ports[1]); !strings.Contains(out.String(), want) {
		t.Errorf("output %q does not say %q", out, want)
	}
	if strings.Contains(out.String(), "started") {
		t.Errorf("agents were started anyway: %s", out)
	}
}
