//go:build !linux && !darwin && !freebsd

package archive

func unmapPages(uintptr, int64) {}
