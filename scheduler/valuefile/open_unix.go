//go:build unix

package valuefile

import (
	"errors"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// open checks the owner of the directory, because another user could create it again after it was cleaned up.
func open(path string) (*os.File, error) {
	const flags = unix.O_RDONLY | unix.O_NOFOLLOW | unix.O_NONBLOCK | unix.O_NOCTTY | unix.O_CLOEXEC
	dir, err := unix.Open(filepath.Dir(path), flags|unix.O_DIRECTORY, 0)
	if err != nil {
		return nil, err
	}
	defer unix.Close(dir)
	var stat unix.Stat_t
	if err := unix.Fstat(dir, &stat); err != nil {
		return nil, err
	}
	if int(stat.Uid) != os.Geteuid() {
		return nil, errors.New("its directory belongs to a different user")
	}
	fd, err := unix.Openat(dir, filepath.Base(path), flags, 0)
	if isLink := errors.Is(err, unix.ELOOP) || errors.Is(err, unix.EMLINK); isLink {
		return nil, errNotRegular
	}
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), path), nil
}
