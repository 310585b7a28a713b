package boot

import "golang.org/x/sys/unix"

const systemRuntimeDir = "/var/run"

// bootID identifies the boot of the machine, or returns "" if the kernel does not tell. The boot time would be
// unsuitable, because it changes when the clock is set.
func bootID() string {
	id, _ := unix.Sysctl("kern.bootsessionuuid")
	return id
}
