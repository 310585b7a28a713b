//go:build unix

package safefile

import (
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// openWithoutLinks opens a clean path for reading, one part after the other. It fails if any part is a link, or is
// closed to the owner of one of the links that have led to the path.
func openWithoutLinks(path string, followed ...link) (*os.File, error) {
	names := strings.Split(path, "/")
	if names[0] == "" {
		names[0] = "/"
	}
	current := unix.AT_FDCWD
	for i, name := range names {
		access := searchDirectory
		if i == len(names)-1 {
			access = unix.O_RDONLY
		}
		next, err := unix.Openat(current, name, access|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
		if i > 0 {
			_ = unix.Close(current) // nothing was written
		}
		if err != nil {
			return nil, &fs.PathError{Op: "open", Path: path, Err: err}
		}
		if err := checkOwners(next, followed); err != nil {
			_ = unix.Close(next) // nothing was written
			return nil, err
		}
		current = next
	}
	return os.NewFile(uintptr(current), path), nil
}

// checkOwners returns ErrForeignLink unless the owner of each link has access to an open file or directory.
func checkOwners(fd int, links []link) error {
	var file unix.Stat_t
	if err := unix.Fstat(fd, &file); err != nil {
		return os.NewSyscallError("fstat", err)
	}
	for _, l := range links {
		owner, known := l.info.Sys().(*syscall.Stat_t)
		if !known || !hasAccess(owner.Uid, &file) {
			return fmt.Errorf("%q is %w to a file that this account cannot read: remove it, or name its target", l.path, ErrForeignLink)
		}
	}
	return nil
}

// hasAccess reports whether the mode lets an account read a file, or search a directory.
func hasAccess(uid uint32, file *unix.Stat_t) bool {
	granted := file.Mode & 0o444
	if file.Mode&unix.S_IFMT == unix.S_IFDIR {
		granted = file.Mode & 0o111
	}
	switch {
	case file.Uid == uid:
		return granted&unix.S_IRWXU != 0
	case isMember(uid, file.Gid):
		return granted&unix.S_IRWXG != 0
	}
	return granted&unix.S_IRWXO != 0
}

// isMember reports whether an account is known to be in a group.
func isMember(uid, gid uint32) bool {
	account, err := user.LookupId(fmt.Sprint(uid))
	if err != nil {
		return false
	}
	groups, err := account.GroupIds()
	return err == nil && slices.Contains(groups, fmt.Sprint(gid))
}
