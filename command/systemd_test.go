//go:build unix

package command

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/yacron2/yacron2/command/base"
)

// The states of sd_notify(3).
const (
	stateReady    = "READY=1"
	stateStopping = "STOPPING=1"
	stateAlive    = "WATCHDOG=1"
)

// listenNotify stands in for systemd. It returns the socket's path and a function
// that reads the next message, apart from status texts.
func listenNotify(t *testing.T) (path string, next func() string) {
	t.Helper()
	dir, err := os.MkdirTemp("", "yacron2-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	path = filepath.Join(dir, "n")
	return path, listenNotifyAt(t, path)
}

func listenNotifyAt(t *testing.T, path string) (next func() string) {
	t.Helper()
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return func() string {
		t.Helper()
		if err := conn.SetReadDeadline(time.Now().Add(waitLimit)); err != nil {
			t.Fatal(err)
		}
		buf := make([]byte, 100)
		for {
			n, err := conn.Read(buf)
			if err != nil {
				t.Fatal(err)
			}
			if message := string(buf[:n]); !strings.HasPrefix(message, "STATUS=") {
				return message
			}
		}
	}
}

// A real agent reports READY and STOPPING, and pings the watchdog even while it waits for a job.
func TestAgentUnderSystemd(t *testing.T) {
	path, next := listenNotify(t)
	dir := configDir(t, map[string]string{"jobs.yaml": "jobs:\n" + daily})
	p := startWith(t, []string{"NOTIFY_SOCKET=" + path, "WATCHDOG_USEC=20000"}, "agent", "-config-dir", dir)
	ready := 0
	for alive := 0; ready == 0 || alive < 3; {
		switch message := next(); message {
		case stateReady:
			ready++
		case stateAlive:
			alive++
		default:
			t.Fatalf("got %q", message)
		}
	}
	if ready != 1 {
		t.Errorf("READY was sent %d times", ready)
	}
	p.signal(syscall.SIGTERM)
	for message := next(); message != stateStopping; message = next() {
		if message != stateAlive {
			t.Fatalf("got %q", message)
		}
	}
	p.exits(base.ExitOK)
}

func TestAgentWithMissingNotifySocket(t *testing.T) {
	dir := configDir(t, map[string]string{"jobs.yaml": "jobs:\n" + daily})
	p := startWith(t, []string{"NOTIFY_SOCKET=/does/not/exist"}, "agent", "-config-dir", dir)
	p.await("cannot notify systemd: NOTIFY_SOCKET: ")
	p.signal(syscall.SIGTERM)
	p.exits(base.ExitOK)
}

// A supervisor that has stopped reading does not keep the agent from stopping.
func TestAgentWithFullNotifySocket(t *testing.T) {
	path, next := listenNotify(t)
	dir := configDir(t, map[string]string{"jobs.yaml": "jobs:\n" + daily})
	p := startWith(t, []string{"NOTIFY_SOCKET=" + path, "WATCHDOG_USEC=20000"}, "agent", "-config-dir", dir)
	if message := next(); message != stateReady {
		t.Fatalf("got %q", message)
	}
	// Each message gets its own socket, so that the limit is that of the receiver.
	for full := false; !full; {
		fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_DGRAM, 0)
		if err != nil {
			t.Fatal(err)
		}
		full = syscall.Sendto(fd, []byte("x"), syscall.MSG_DONTWAIT, &syscall.SockaddrUnix{Name: path}) != nil
		_ = syscall.Close(fd)
	}
	p.signal(syscall.SIGTERM)
	p.exits(base.ExitOK)
}
