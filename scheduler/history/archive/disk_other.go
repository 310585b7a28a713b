//go:build !linux && !darwin && !freebsd

package archive

func diskOf(string) disk { return unknownDisk }

func unmapPages(uintptr, int64) {}
