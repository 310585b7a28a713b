package httpapi

import (
	"net/netip"

	"github.com/yacron2/yacron2/internal/tcpowner"
)

const loopbackClients = "root and its own account"

// trustsLoopbackClient reports whether the client's socket belongs to root or the agent's account.
func trustsLoopbackClient(client, server netip.AddrPort) bool {
	uid, err := tcpowner.OfConnection(client, server)
	return err == nil && isOwner(uid)
}
