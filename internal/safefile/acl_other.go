//go:build unix && !linux

package safefile

// readACL returns nil, because only the ACLs of Linux are supported.
func readACL(int) []aclEntry { return nil }
