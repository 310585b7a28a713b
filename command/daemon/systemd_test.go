//go:build unix

package daemon

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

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
