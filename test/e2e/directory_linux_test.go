package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The NSS module extrausers is the directory. Only the agent's mount namespace uses the module.
func TestLocalAccountGetsDirectoryGroups(t *testing.T) {
	t.Parallel()
	n := newJoined(t, "a").Nodes[0]
	testutil.Root(t)
	if _, err := os.Stat("/var/lib/extrausers"); err != nil {
		testutil.Missing(t, "Debian's libnss-extrausers")
	}
	dir := t.TempDir()
	write := func(name, text string) { testutil.Must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644)) }
	write("nsswitch.conf", "passwd: files\ngroup: files extrausers\n")
	write("group", "finance:x:20002:daemon\n")
	n.Prepare = func(cmd *exec.Cmd) {
		const script = `mount --bind "$0/nsswitch.conf" /etc/nsswitch.conf && mount --bind "$0" /var/lib/extrausers && exec "$@"`
		cmd.SysProcAttr.Unshareflags = syscall.CLONE_NEWNS
		cmd.Path = "/bin/sh"
		cmd.Args = append([]string{cmd.Path, "-c", script, dir}, cmd.Args...)
	}
	n.WriteFile("jobs.yaml", "jobs: [{name: groups, schedule: '@every 2s', command: id -G, user: daemon, workingDirectory: /, captureStdout: true}]")
	n.Start()
	testcluster.Eventually(t, "the job has the group", says(n, "job logs groups", " 20002"))

	write("group", "sales:x:20003:daemon\n")
	testcluster.EventuallyWithin(t, time.Minute+testcluster.Patience, "the job has the new group", says(n, "job logs groups", " 20003"))
}
