package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// serverScript acts on files in its directory, and exits when the test removes that directory.
const serverScript = `#!/bin/sh
cd "${0%/*}"
trap 'touch terminated; exit' TERM
echo started >>starts
while [ -e server ]; do
	rm flood 2>/dev/null && seq 200000 && touch flooded
	rm greet 2>/dev/null && seq -f 'hello %g' 100
	sleep 0.1
done
`

// serverCrontab returns the directory of serverScript, and the configuration that starts it as the job crontab:server.
func serverCrontab(t *testing.T) (dir, config string) {
	testutil.Root(t)
	dir = t.TempDir()
	write(t, filepath.Join(dir, "server"), serverScript, 0o755)
	write(t, filepath.Join(dir, "crontab"), "MAILTO=\"\"\n@reboot root "+dir+"/server\n", 0o644)
	return dir, "crontabs: {system: [" + dir + "/crontab]}\n"
}

func awaitServerFile(t *testing.T, dir, name string) {
	t.Helper()
	testcluster.Eventually(t, "the server's file "+name, func() error {
		_, err := os.Stat(filepath.Join(dir, name))
		return err
	})
}

func TestServiceOfACrontabOutlivesAStop(t *testing.T) {
	t.Parallel()
	dir, config := serverCrontab(t)
	a := newAlone(t, testcluster.Options{Durable: true, Admin: true},
		testcluster.Job{Name: "backup", Schedule: manualOnly, Command: "until rm " + dir + "/finish 2>/dev/null; do sleep 0.1; done"})
	a.WriteFile("crontabs.yaml", config)
	a.begin()
	awaitServerFile(t, dir, "starts")
	a.launch("backup")

	a.Signal(syscall.SIGTERM)
	testcluster.Eventually(t, "the name of the awaited job", a.Logged("waiting for running jobs: jobs=backup"))
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "finish"), nil, 0o600))
	a.AwaitExit()

	testutil.Must(t, os.WriteFile(filepath.Join(dir, "flood"), nil, 0o600))
	awaitServerFile(t, dir, "flooded") // The output exceeds the capacity of a pipe.

	a.Start()
	a.AwaitAPI()
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "greet"), nil, 0o600))
	testcluster.Eventually(t, "the output after the adoption", func() error {
		output := a.MustCommand("job", "logs", "crontab:server")
		return testcluster.Expect("greetings", strings.Count(output, "hello"), 100)
	})
	if starts, _ := os.ReadFile(filepath.Join(dir, "starts")); string(starts) != "started\n" {
		t.Errorf("the starts are %q, want one", starts)
	}
	a.Stop()
}

// The kernel would kill the service without warning when the agent exits.
func TestPID1TerminatesItsServices(t *testing.T) {
	t.Parallel()
	testutil.Namespaces(t)
	dir, config := serverCrontab(t)
	a := newAlone(t, testcluster.Options{Durable: true})
	a.Prepare = func(cmd *exec.Cmd) { cmd.SysProcAttr.Cloneflags = syscall.CLONE_NEWPID }
	a.WriteFile("crontabs.yaml", config)
	a.begin()
	awaitServerFile(t, dir, "starts")
	a.Stop()
	awaitServerFile(t, dir, "terminated")
}
