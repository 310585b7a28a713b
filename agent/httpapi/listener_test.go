package httpapi

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config"
)

func TestListenUnixIsRestrictedFromTheStart(t *testing.T) {
	path := filepath.Join(t.TempDir(), "run", "api.sock") // the directory is created
	l, err := listenUnix(path, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if got := info.Mode().Perm(); got != 0o600 {
		t.Errorf("mode %v, want 0600", got)
	}
	conn, err := net.Dial("unix", path)
	if err != nil {
		t.Fatalf("the socket does not answer under its final name: %v", err)
	}
	_ = conn.Close()
	if entries, _ := os.ReadDir(filepath.Dir(path)); len(entries) != 1 {
		t.Errorf("left behind: %v", entries)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(path); !os.IsNotExist(err) {
		t.Errorf("the socket file stays after Close: %v", err)
	}
}

func TestListenUnixReplacesOnlyADeadSocket(t *testing.T) {
	dir := t.TempDir()

	dead := filepath.Join(dir, "dead.sock")
	crashed, err := net.ListenUnix("unix", &net.UnixAddr{Name: dead, Net: "unix"})
	if err != nil {
		t.Fatal(err)
	}
	crashed.SetUnlinkOnClose(false)
	_ = crashed.Close()
	l, err := listenUnix(dead, 0)
	if err != nil {
		t.Fatalf("a socket left by a crash is not replaced: %v", err)
	}
	defer func() { _ = l.Close() }()

	if _, err := listenUnix(dead, 0); err == nil || !strings.Contains(err.Error(), "another process is listening") {
		t.Errorf("a living socket was taken over: %v", err)
	}

	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, []byte("precious"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := listenUnix(file, 0); err == nil {
		t.Error("a regular file was replaced")
	}
	if data, _ := os.ReadFile(file); string(data) != "precious" {
		t.Error("the regular file is gone")
	}
}

// 0.0.0.0 binds only IPv4.
func TestListenServesTheFamilyThatIsNamed(t *testing.T) {
	for _, address := range []string{"0.0.0.0:0", "127.0.0.1:0", "*:0"} {
		l, err := listen(config.Listener{Scheme: "http", Address: address}, 0, nil)
		if err != nil {
			t.Fatal(err)
		}
		require.IsType(t, &net.TCPAddr{}, l.Addr(), "address of the listener for %s", address)
		ip := l.Addr().(*net.TCPAddr).IP
		if address != "*:0" {
			assert.NotNil(t, ip.To4(), "%s should listen on an IPv4 address, not on %v", address, ip)
		}
		if address != "127.0.0.1:0" {
			assert.True(t, ip.IsUnspecified(), "%s should listen on all addresses, not only on %v", address, ip)
		}
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	}
}

// The server closes a listener more than once. By then the path may be a new socket with the same
// inode number, which a hard link simulates.
func TestUnixListenerRemovesItsSocketOnce(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	l, err := listenUnix(path, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.Link(path, path+"2"), l.Close(), os.Rename(path+"2", path)); err != nil {
		t.Fatal(err)
	}
	_ = l.Close()
	if _, err := os.Lstat(path); err != nil {
		t.Errorf("the second Close removed the new socket: %v", err)
	}
}
