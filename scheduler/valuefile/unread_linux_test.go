package valuefile

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestUnreadFileIsInTheFirstDirectoryWithRoom(t *testing.T) {
	testutil.Root(t)
	t.Setenv("TMPDIR", "/tmp")
	runtime.LockOSThread() // The thread ends with the test, and its mounts with it.
	if err := syscall.Unshare(syscall.CLONE_NEWNS); err != nil {
		testutil.Missing(t, "a mount namespace")
	}
	require.NoError(t, syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""))
	parents := []string{"/run", "/tmp", "/var/tmp", "/dev/shm"} // systemd-logind cleans the last one
	for _, parent := range parents {
		require.NoError(t, syscall.Mount("none", parent, "tmpfs", 0, "size=1m"))
	}
	for _, parent := range parents {
		path := CreateUnread(rand.Text(), nil)
		assert.Equal(t, parent, filepath.Dir(filepath.Dir(path)), "directory")
		require.ErrorIs(t, os.WriteFile(filepath.Join(parent, "other"), make([]byte, 2<<20), 0o600), syscall.ENOSPC)
	}
	assert.Equal(t, Unavailable, CreateUnread(rand.Text(), nil), "path if all directories are full")
}
