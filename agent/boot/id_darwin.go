package boot

import "golang.org/x/sys/unix"

const systemRuntimeDir = "/var/run"

// ID identifies the boot of the machine, or returns "" if the kernel does not tell. The boot time would be
// unsuitable, because it changes when the clock is set.
func ID() string {
	id, _ := unix.Sysctl("kern.bootsessionuuid")
	return id
}
