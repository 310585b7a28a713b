package testutil

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"testing"
)

// Sizes for MountDisk, in bytes.
const (
	LargeDisk = 256 << 20
	// TinyDisk has less free space than the 8 MiB that the write-ahead log reserves.
	TinyDisk = 9 << 20
)

// MountDisk puts a new file system on a directory, until the test ends. It needs root.
func MountDisk(t *testing.T, dir string, size int) {
	t.Helper()
	mountImage(t, newImage(t, size), dir, "loop")
}

// MountBtrfs is like MountDisk for a LargeDisk with btrfs.
func MountBtrfs(t *testing.T, dir string) {
	t.Helper()
	image := newImage(t, LargeDisk)
	runDiskTool(t, Program(t, "mkfs.btrfs", "btrfs-progs"), "-q", "--force", image)
	mountImage(t, image, dir, "loop")
}

// newImage returns the path of a file that contains an empty file system.
func newImage(t *testing.T, size int) string {
	t.Helper()
	image := filepath.Join(t.TempDir(), "disk")
	runDiskTool(t, "truncate", "-s", strconv.Itoa(size), image)
	runDiskTool(t, "mkfs.ext4", "-q", "-m", "0", image)
	return image
}

func mountImage(t *testing.T, image, dir, options string) {
	t.Helper()
	Must(t, os.MkdirAll(dir, 0o755))
	runDiskTool(t, "mount", "-o", options, image, dir)
	t.Cleanup(func() { Must(t, exec.Command("umount", "--lazy", dir).Run()) })
}

func runDiskTool(t *testing.T, program string, args ...string) {
	t.Helper()
	if out, err := exec.Command(program, args...).CombinedOutput(); err != nil {
		Missing(t, fmt.Sprintf("a file system on a loop device (%s: %v: %s)", program, err, out))
	}
}

// FreezeDisk makes all writes to a file system from MountDisk hang, until thaw is called or this process ends.
func FreezeDisk(t *testing.T, dir string) (thaw func()) {
	t.Helper()
	cmd := exec.Command("sh", "-c", `trap "" INT TERM; mountpoint -q "$1" && fsfreeze -f "$1" || exit; echo; read -r _; fsfreeze -u "$1"`, "sh", dir)
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	Must(t, err)
	out, err := cmd.StdoutPipe()
	Must(t, err)
	Must(t, cmd.Start())
	thaw = sync.OnceFunc(func() {
		_ = in.Close() // Wait reports the result
		if err := cmd.Wait(); err != nil {
			t.Errorf("cannot thaw %s: %v", dir, err)
		}
	})
	t.Cleanup(thaw)
	_, err = bufio.NewReader(out).ReadString('\n')
	Must(t, err)
	return thaw
}

// FillDisk takes all free space of a file system from MountDisk, until free is called.
func FillDisk(t *testing.T, dir string) (free func()) {
	t.Helper()
	f, err := os.Create(filepath.Join(dir, "filler"))
	Must(t, err)
	Must(t, os.Remove(f.Name()))
	for size, step := int64(0), int64(64<<20); step > 0 && size < LargeDisk; {
		if syscall.Fallocate(int(f.Fd()), 0, size, step) == nil {
			size += step
		} else {
			step /= 2
		}
	}
	free = sync.OnceFunc(func() { _ = f.Close() }) // nothing was written
	t.Cleanup(free)
	return free
}
