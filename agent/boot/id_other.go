//go:build !darwin && !freebsd

package boot

import (
	"bytes"
	"os"
	"strings"
)

const systemRuntimeDir = "/run"

// ID identifies the boot of the machine. A container starts at other times than the kernel that it
// shares. If it runs systemd, the start of that counts as its boot. In other containers ID returns "".
func ID() string {
	text, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // only Linux has it
	id := strings.TrimSpace(string(text))
	switch {
	case os.Getpid() == 1:
		return ""
	case exists("/run/systemd/container"):
		return withInitStart(id)
	case os.Getenv("KUBERNETES_SERVICE_HOST") != "" || os.Getenv("container") != "" || exists("/.dockerenv") || exists("/run/.containerenv"):
		return ""
	}
	return id
}

// withInitStart appends the start time of process 1 to id. It returns "" if that is hidden.
func withInitStart(id string) string {
	const startTime = 19 // among the fields after the name
	stat, _ := os.ReadFile("/proc/1/stat")
	if fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:])); len(fields) > startTime {
		return id + " " + fields[startTime]
	}
	return ""
}
