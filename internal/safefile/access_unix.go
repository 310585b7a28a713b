//go:build unix

package safefile

import (
	"fmt"
	"os/user"
	"slices"

	"golang.org/x/sys/unix"
)

// aclEntry is one entry of a POSIX access control list, in the layout that Linux stores.
type aclEntry struct {
	Tag         uint16
	Permissions uint16
	ID          uint32
}

// The tags of the entries that the mode of a file does not show.
const (
	aclUser        = 0x02
	aclOwningGroup = 0x04
	aclGroup       = 0x08
)

// hasAccess reports whether an account may read a file, or search a directory, by the rules of acl(5). acl is empty
// if the file has only a mode.
func hasAccess(uid uint32, file *unix.Stat_t, acl []aclEntry) bool {
	needed, granted := uint16(unix.S_IROTH), file.Mode&0o444
	if file.Mode&unix.S_IFMT == unix.S_IFDIR {
		needed, granted = unix.S_IXOTH, file.Mode&0o111
	}
	if file.Uid == uid {
		return granted&unix.S_IRWXU != 0
	}
	if len(acl) == 0 {
		acl = []aclEntry{{Tag: aclOwningGroup, Permissions: needed}}
	}
	entries := entriesFor(uid, file.Gid, acl)
	if len(entries) == 0 {
		return granted&unix.S_IRWXO != 0
	}
	// The group bits of the mode are the ACL's mask, which limits all of these entries.
	return granted&unix.S_IRWXG != 0 && slices.ContainsFunc(entries, func(e aclEntry) bool { return e.Permissions&needed != 0 })
}

// entriesFor returns the entry that names an account, or else the entries of the account's groups.
func entriesFor(uid, owningGroup uint32, acl []aclEntry) (entries []aclEntry) {
	for _, e := range acl {
		switch {
		case e.Tag == aclUser && e.ID == uid:
			return []aclEntry{e}
		case e.Tag == aclOwningGroup && isMember(uid, owningGroup), e.Tag == aclGroup && isMember(uid, e.ID):
			entries = append(entries, e)
		}
	}
	return entries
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
