package safefile

import "golang.org/x/sys/unix"

// searchDirectory opens a directory without the right to list it, which root may lack on NFS or in a container.
const searchDirectory = unix.O_PATH | unix.O_DIRECTORY
