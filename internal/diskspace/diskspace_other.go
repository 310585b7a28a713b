//go:build !linux && !darwin && !freebsd

package diskspace

// Of assumes that there is plenty of space, because this system's file systems are not measured.
func Of(string) Space { return unknown }
