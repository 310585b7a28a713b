//go:build unix && !linux

package safefile

import "golang.org/x/sys/unix"

// searchDirectory opens a directory in order to open a file in it.
const searchDirectory = unix.O_RDONLY | unix.O_DIRECTORY
