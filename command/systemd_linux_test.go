package command

import (
	"crypto/rand"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/yacron2/yacron2/command/base"
)

// An agent without free file descriptors still reaches systemd, here on an abstract socket.
// Otherwise the watchdog would kill it.
func TestAgentNotifiesWithoutDescriptors(t *testing.T) {
	name := "@yacron2-" + rand.Text()
	next := listenNotifyAt(t, name)
	dir := configDir(t, map[string]string{"jobs.yaml": "jobs:\n" + daily})
	p := startWith(t, []string{"NOTIFY_SOCKET=" + name}, "agent", "-config-dir", dir)
	if message := next(); message != stateReady {
		t.Fatalf("got %q", message)
	}
	if err := unix.Prlimit(p.cmd.Process.Pid, unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 3, Max: 3}, nil); err != nil {
		t.Fatal(err)
	}
	p.signal(syscall.SIGTERM)
	if message := next(); message != stateStopping {
		t.Errorf("got %q", message)
	}
	p.exits(base.ExitOK)
}
