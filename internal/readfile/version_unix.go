//go:build unix

package readfile

import "golang.org/x/sys/unix"

func versionOf(path string) (Version, error) {
	var stat unix.Stat_t
	err := unix.Stat(path, &stat)
	//nolint:unconvert // The type of Dev depends on the system.
	return Version{device: uint64(stat.Dev), inode: stat.Ino, size: stat.Size, changed: stat.Ctim.Nano()}, err
}
