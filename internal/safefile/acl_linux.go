package safefile

import (
	"encoding/binary"
	"strconv"

	"golang.org/x/sys/unix"
)

const aclAttribute = "system.posix_acl_access"

// readACL returns the access control list of an open file. It returns nil if there is none or it cannot be read.
func readACL(fd int) []aclEntry {
	const headerSize, maxSize = 4, 64 << 10
	data := make([]byte, maxSize)
	// fgetxattr does not accept a directory that was opened with O_PATH.
	size, err := unix.Getxattr("/proc/self/fd/"+strconv.Itoa(fd), aclAttribute, data)
	if err != nil || size < headerSize {
		return nil
	}
	acl := make([]aclEntry, (size-headerSize)/binary.Size(aclEntry{}))
	if _, err := binary.Decode(data[headerSize:size], binary.LittleEndian, acl); err != nil {
		return nil
	}
	return acl
}
