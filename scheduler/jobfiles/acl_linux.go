package jobfiles

import (
	"encoding/binary"

	"golang.org/x/sys/unix"
)

// allowByACL gives a directory an access control list by which only its owner and one other account can enter it.
func allowByACL(dir string, uid int) error {
	const (
		version                         = 2
		owner, user, group, mask, other = 0x01, 0x02, 0x04, 0x10, 0x20 // the tags of linux/posix_acl.h
		noID                            = ^uint32(0)
	)
	entries := []struct {
		Tag, Permissions uint16
		ID               uint32
	}{
		{owner, 0o7, noID},
		{user, 0o5, uint32(uid)}, //nolint:gosec // IDs have 32 bits
		{group, 0, noID},
		{mask, 0o5, noID},
		{other, 0, noID},
	}
	acl, err := binary.Append(binary.LittleEndian.AppendUint32(nil, version), binary.LittleEndian, entries)
	if err != nil {
		return err
	}
	return unix.Setxattr(dir, "system.posix_acl_access", acl, 0)
}
