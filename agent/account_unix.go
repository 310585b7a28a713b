//go:build unix

package agent

import (
	"os"
	"syscall"

	"github.com/yacron2/yacron2/agent/config"
)

// isGivenToAccount reports whether this account owns a directory or may write to it, as with a service's StateDirectory
// or a container's volume. The owner keeps the directory while its disk is read-only.
func isGivenToAccount(dir string) bool {
	const writable = 2 // W_OK
	info, err := os.Stat(dir)
	if err != nil {
		return false
	}
	owner, _ := config.FileOwner(info)
	return int64(owner) == int64(os.Geteuid()) || syscall.Access(dir, writable) == nil
}
