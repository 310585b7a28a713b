package readfile

import "io/fs"

// largeSize is the size, in bytes, above which a check for changes relies on a Version instead of reading the file.
const largeSize = 256 << 10

// Version identifies the content of a file, and changes whenever the file does. Unlike the modification time, it cannot be set
// by the program that writes the file.
type Version struct {
	device, inode uint64
	size          int64
	changed       int64 // in nanoseconds
}

// VersionOfLarge returns the Version of a file, which info describes. It reports false if the caller should compare the
// content instead, because the file is small or inaccessible, or the system has no reliable version.
func VersionOfLarge(path string, info fs.FileInfo) (v Version, isLarge bool) {
	if info.Size() <= largeSize {
		return Version{}, false
	}
	v, err := Within(path, func() (Version, error) { return versionOf(path) })
	if err != nil || v.size <= largeSize {
		return Version{}, false
	}
	return v, true
}
