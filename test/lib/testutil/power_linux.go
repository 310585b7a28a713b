package testutil

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// AfterPowerCut calls write with a directory on a new file system, and then cuts the power of that file system. It returns
// a directory with the files that have survived. Files that write has left open can only be closed.
//
// It needs root and loop devices. The short tests must not depend on those, so a machine without them treats the test as Long.
func AfterPowerCut(t *testing.T, write func(dir string)) (survived string) {
	t.Helper()
	if unix.Access("/dev/loop-control", unix.W_OK) != nil {
		Long(t, "it needs loop devices")
	}
	Root(t)
	dir, image := t.TempDir(), newImage(t, 32<<20)
	// By default, ext4 makes up for a missing sync after five seconds, and before a file replaces another.
	mountImage(t, image, dir, "loop,commit=600,noauto_da_alloc")
	write(dir)

	root, err := os.Open(dir)
	Must(t, err)
	defer root.Close()
	const shutdown, withoutFlush = 0x8004587d, 2 // EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH
	Must(t, unix.IoctlSetPointerInt(int(root.Fd()), shutdown, withoutFlush))

	// Open files keep the original image busy.
	survived, copied := t.TempDir(), filepath.Join(t.TempDir(), "disk")
	runDiskTool(t, "cp", "--sparse=always", image, copied)
	mountImage(t, copied, survived, "loop")
	return survived
}
