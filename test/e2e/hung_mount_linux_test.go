package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// mountShare mounts export at share in a new mount namespace. The mount hangs while the returned process is stopped.
func mountShare(t *testing.T, export, share string) *os.Process {
	t.Helper()
	testutil.Root(t)
	bindfs := testutil.Program(t, "bindfs", "bindfs")
	server := exec.Command(bindfs, "-f", "-o", "attr_timeout=0,entry_timeout=0", export, share)
	server.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	testutil.Must(t, server.Start())
	t.Cleanup(func() {
		_ = server.Process.Kill()
		_ = server.Wait()
	})
	testutil.Await(t, "the mount", func() bool {
		files, _ := os.ReadDir(fmt.Sprintf("/proc/%d/root%s", server.Process.Pid, share))
		return len(files) > 0
	})
	return server.Process
}

func TestFilesOnAHungMount(t *testing.T) {
	t.Parallel()
	n := newJoined(t, "a").Nodes[0]
	export, share := t.TempDir(), t.TempDir()
	jobs := "jobs:\n"
	for i := range 20 { // One time limit for each file would exceed the patience of the test.
		testutil.Must(t, os.WriteFile(filepath.Join(export, strconv.Itoa(i)), []byte("A=1\n"), 0o600))
		jobs += fmt.Sprintf("  - {name: j%d, schedule: manual, command: 'true', environment: [{key: A, fromFile: %s/%[1]d}]}\n", i, share)
	}
	n.WriteFile("share.yaml", jobs)
	server := mountShare(t, export, share)
	n.Prepare = func(cmd *exec.Cmd) {
		cmd.Path = testutil.Program(t, "nsenter", "util-linux")
		cmd.Args = append([]string{cmd.Path, "--mount", "--target", strconv.Itoa(server.Pid)}, cmd.Args...)
	}
	n.Start()
	n.AwaitAPI()

	testutil.Must(t, server.Signal(syscall.SIGSTOP))
	n.WriteFile("new.yaml", "jobs: [{name: added, schedule: manual, command: 'true'}]")
	awaitAnswer(t, n, "/jobs", "added")
	n.WriteFile("new.yaml", "jobs: [{name: added, schedule: manual, command: 'true', env_file: "+share+"/0}]")
	testcluster.Eventually(t, "status reports the file", says(n, "status", "could not be read within"))
	n.Stop()
}
