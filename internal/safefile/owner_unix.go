//go:build unix

package safefile

import (
	"errors"
	"io/fs"
	"syscall"

	"golang.org/x/sys/unix"
)

const noFollow = syscall.O_NOFOLLOW

func ownedBy(info fs.FileInfo, uid int) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && int64(stat.Uid) == int64(uid)
}

// modeAllowsWrites reports whether the write permissions in the mode of a file take effect.
func modeAllowsWrites(path string) bool { return !errors.Is(unix.Access(path, unix.W_OK), unix.EROFS) }
