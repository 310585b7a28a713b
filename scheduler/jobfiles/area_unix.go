//go:build unix

package jobfiles

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// checkParent checks that all accounts can reach a copy below a directory, and that only root can replace the copy. Only
// an agent that is root needs the check, because no other agent runs jobs under different accounts.
func checkParent(parent string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	dir, err := filepath.EvalSymlinks(parent)
	if err != nil {
		return err
	}
	for ; dir != "/"; dir = filepath.Dir(dir) {
		info, err := os.Stat(dir)
		if err != nil {
			return err
		}
		othersCanRename := !isOwn(info) || info.Mode()&0o022 != 0 && info.Mode()&fs.ModeSticky == 0
		if othersCanRename || info.Mode()&0o001 == 0 {
			return fmt.Errorf("all accounts must be able to enter %s, and only root to replace its files", dir)
		}
	}
	return nil
}

func isOwn(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(stat.Uid) == os.Geteuid()
}

// openLocked opens a directory, and holds a lock on it until the result is closed.
func openLocked(path string) (*os.File, error) {
	dir, err := os.OpenFile(path, os.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW, 0)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(dir.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		dir.Close()
		return nil, err
	}
	return dir, nil
}

// lockAbandoned locks an area and returns it, if it belongs to this account and its agent has ended. Otherwise it returns nil.
func lockAbandoned(path string) *area {
	info, err := os.Lstat(path)
	if err != nil || !isOwn(info) || info.Mode()&0o001 == 0 { // newArea sets that bit only after it has the lock.
		return nil
	}
	dir, err := openLocked(path)
	if err != nil {
		return nil
	}
	return &area{path: path, dir: dir, info: info}
}

// admit lets one further account enter a gate. Without access control lists, the account must own the gate. It can then
// replace the whole copy, which only affects its own runs, and which isIntact notices.
func admit(gate string, uid int) error {
	err := allowByACL(gate, uid)
	if errors.Is(err, errors.ErrUnsupported) {
		return errors.Join(os.Chmod(gate, 0o500), os.Chown(gate, uid, -1)) //nolint:gosec // a directory
	}
	return err
}
