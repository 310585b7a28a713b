//go:build !linux && !windows

package httpapi

import (
	"net/netip"
	"os"
)

const loopbackClients = "this machine, if the agent does not run as root"

// trustsLoopbackClient cannot tell the accounts of this machine apart, so only an unprivileged agent trusts them.
func trustsLoopbackClient(_, _ netip.AddrPort) bool { return os.Geteuid() != 0 }
