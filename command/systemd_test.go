//go:build unix

package command

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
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
	p.exits(ExitOK)
}

func TestAgentWithMissingNotifySocket(t *testing.T) {
	dir := configDir(t, map[string]string{"jobs.yaml": "jobs:\n" + daily})
	p := startWith(t, []string{"NOTIFY_SOCKET=/does/not/exist"}, "agent", "-config-dir", dir)
	p.await("cannot notify systemd: NOTIFY_SOCKET: ")
	p.signal(syscall.SIGTERM)
	p.exits(ExitOK)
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
	p.exits(ExitOK)
}

// The watchdog is on if its limit is valid and meant for this process.
func TestNotifierEnvironment(t *testing.T) {
	dir, err := os.MkdirTemp("", "yacron2-") // t.TempDir can be too long for a socket path
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	path := filepath.Join(dir, "n")
	conn, err := net.ListenPacket("unixgram", path)
	require.NoError(t, err)
	defer conn.Close()

	for _, test := range []struct {
		socket, usec, pid string
		want              time.Duration
	}{
		{path, "3000000", "", 3 * time.Second}, {path, "3000000", strconv.Itoa(os.Getpid()), 3 * time.Second},
		{path, "3000000", strconv.Itoa(os.Getpid() + 1), 0}, {"", "3000000", "", 0},
		{path, "", "", 0}, {path, "0", "", 0}, {path, "-5", "", 0}, {path, "soon", "", 0},
	} {
		t.Setenv("NOTIFY_SOCKET", test.socket)
		t.Setenv("WATCHDOG_USEC", test.usec)
		t.Setenv("WATCHDOG_PID", test.pid)
		n, err := newNotifier()
		if err != nil || n.watchdog != test.want {
			t.Errorf("%+v: watchdog %v, error %v", test, n.watchdog, err)
		}
		n.close()
	}
}

// A hung agent does not ping the watchdog.
func TestKeepAlive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var messages []string
		ctx, cancel := context.WithCancel(t.Context())
		hang := make(chan struct{})
		asked := 0
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			keepAlive(ctx, 10*time.Second, func() {
				if asked++; asked > 3 {
					<-hang
				}
			}, func(state string) { messages = append(messages, state) })
		}()
		<-time.After(14 * time.Second) // at 0, 5 and 10 s
		synctest.Wait()
		if len(messages) != 3 || messages[0] != "WATCHDOG=1" {
			t.Errorf("after 14 s: %q", messages)
		}
		<-time.After(time.Minute)
		synctest.Wait()
		if len(messages) != 3 {
			t.Errorf("while it hangs: %q", messages)
		}
		cancel()
		close(hang)
		<-ended
	})
}
