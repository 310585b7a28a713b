package httpapi

import (
	"net/netip"

	"golang.org/x/sys/windows"
)

const loopbackClients = "this machine, if the agent does not run as an administrator"

// trustsLoopbackClient cannot tell the accounts of this machine apart, so only an unprivileged agent trusts them.
func trustsLoopbackClient(_, _ netip.AddrPort) bool {
	return !windows.GetCurrentProcessToken().IsElevated()
}
