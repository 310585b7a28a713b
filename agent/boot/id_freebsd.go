package boot

import (
	"encoding/hex"

	"golang.org/x/sys/unix"
)

const systemRuntimeDir = "/var/run"

// ID identifies the boot of the machine. It returns "" if the kernel does not tell, and in a jail, which starts
// independently of the kernel.
func ID() string {
	if jailed, _ := unix.SysctlUint32("security.jail.jailed"); jailed != 0 {
		return ""
	}
	id, _ := unix.SysctlRaw("kern.boot_id")
	return hex.EncodeToString(id)
}
