//go:build unix

package readfile

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRegular(t *testing.T) {
	dir := t.TempDir()
	in := func(name string) string { return filepath.Join(dir, name) }
	for name, text := range map[string]string{"empty": "", "full": "12345678", "large": "123456789"} {
		if err := os.WriteFile(in(name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("full", in("link")); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mkfifo(in("pipe"), 0o600); err != nil {
		t.Fatal(err)
	}
	// Socket paths are short: the folder of a test may be too deep.
	short, err := os.MkdirTemp("", "rf")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(short) })
	socket, err := net.Listen("unix", filepath.Join(short, "s"))
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	for _, tt := range []struct{ path, text, err string }{
		{in("empty"), "", ""},
		{in("full"), "12345678", ""},
		{in("link"), "12345678", ""},
		{in("large"), "", "larger than the limit"},
		{in("absent"), "", "no such file"},
		{dir, "", "it is a directory"},
		{in("pipe"), "", "not a regular file"},
		{socket.Addr().String(), "", "not a regular file"},
		{"/dev/zero", "", "not a regular file"},
	} {
		text, err := Regular(tt.path, 8)
		assert.Equal(t, tt.text, string(text), "content of %s", tt.path)
		if tt.err == "" {
			assert.NoError(t, err, "reading %s", tt.path)
		} else {
			assert.ErrorContains(t, err, tt.err, "reading %s", tt.path)
		}
	}
	if _, err := Any("/dev/zero", 8); err == nil || !strings.Contains(err.Error(), "larger than the limit") {
		t.Errorf("an endless device: %v", err)
	}
}

// TestTimeout: a pipe without a writer blocks no caller, and one thread at most.
func TestTimeout(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	calls := 0
	open := func() ([]byte, error) { calls++; return read(os.Open, pipe, 8) }
	for range 3 {
		_, err := within(time.Millisecond, pipe, open)
		require.ErrorIs(t, err, ErrTimeout, "reading a pipe without a writer")
	}
	ended, _ := blocked.Load(pipe)
	if err := os.WriteFile(pipe, []byte("text"), 0o600); err != nil { // waits for the reader
		t.Fatal(err)
	}
	<-ended.(chan struct{})
	if calls != 1 {
		t.Errorf("%d calls", calls)
	}
	if text, err := within(Timeout, pipe, func() ([]byte, error) { return []byte("free"), nil }); err != nil || string(text) != "free" {
		t.Errorf("afterwards: %q, %v", text, err)
	}
}
