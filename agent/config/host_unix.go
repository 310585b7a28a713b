//go:build unix

package config

import (
	"errors"
	"io/fs"
	"os"
	"os/user"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// othersCanChange describes which accounts other than root and the agent's can modify a path, with a
// fix. It returns "" if there are none or the file system is read-only. ownerOnly ignores the mode.
func othersCanChange(path string, info fs.FileInfo, ownerOnly bool) (message, hint string) {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return "", ""
	}
	what := "this file"
	if info.IsDir() {
		what = "the files in this directory"
	}
	mode := info.Mode().Perm()
	switch {
	case stat.Uid != 0 && int(stat.Uid) != os.Geteuid():
		message, hint = "the account "+accountName(stat.Uid)+", which owns it, can change "+what, "chown root "+path
	case ownerOnly:
	case mode&0o002 != 0:
		message, hint = "every account on this machine can change "+what, "chmod go-w "+path
	case mode&0o020 != 0 && stat.Gid != 0 && int(stat.Gid) != os.Getegid():
		message, hint = "the group "+groupName(stat.Gid)+" can change "+what, "chmod g-w "+path
	}
	if message != "" && errors.Is(unix.Access(path, unix.W_OK), unix.EROFS) {
		return "", ""
	}
	return message, hint
}

func accountName(id uint32) string {
	text := strconv.FormatUint(uint64(id), 10)
	if u, err := user.LookupId(text); err == nil {
		return u.Username
	}
	return text
}

func groupName(id uint32) string {
	text := strconv.FormatUint(uint64(id), 10)
	if g, err := user.LookupGroupId(text); err == nil {
		return g.Name
	}
	return text
}

// openCrontab opens a file without blocking, even if it was replaced by a pipe after the check.
func openCrontab(path string, followLinks bool) (*os.File, error) {
	flags := os.O_RDONLY | syscall.O_NONBLOCK
	if !followLinks {
		flags |= syscall.O_NOFOLLOW
	}
	return os.OpenFile(path, flags, 0)
}

// FileOwner returns the user ID that a file belongs to, and whether it is known.
func FileOwner(info fs.FileInfo) (uint32, bool) {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return stat.Uid, true
	}
	return 0, false
}

func linkCount(info fs.FileInfo) uint64 {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return uint64(stat.Nlink) //nolint:unconvert // its type differs between platforms
	}
	return 1
}
