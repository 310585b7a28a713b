// Package diskspace measures file systems.
package diskspace

// Space is the space of a file system, in bytes.
type Space struct{ Size, Free int64 }

// unknown is returned for a file system that cannot be measured.
var unknown = Space{Size: 1 << 50, Free: 1 << 50}
