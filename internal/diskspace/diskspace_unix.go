//go:build linux || darwin || freebsd

package diskspace

import "golang.org/x/sys/unix"

// Of measures the file system that contains path. If that fails, Of assumes that there is plenty of space.
func Of(path string) Space {
	var s unix.Statfs_t
	if unix.Statfs(path, &s) != nil || s.Blocks == 0 {
		return unknown
	}
	return Space{Size: number(s.Blocks) * number(s.Bsize), Free: number(s.Bavail) * number(s.Bsize)}
}

// number converts the fields of Statfs_t, whose types differ between systems.
func number[T int32 | uint32 | int64 | uint64](n T) int64 { return int64(n) }
