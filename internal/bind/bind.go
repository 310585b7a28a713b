// Package bind converts configured listen addresses to the arguments of net.Listen.
package bind

import (
	"net/netip"
	"strings"
)

// TCP returns the network and the address to listen on for host:port. The host "*" means
// all addresses of all families. An IPv4 address, including 0.0.0.0, is bound for IPv4 only,
// because the firewall may not cover IPv6.
func TCP(hostPort string) (network, address string) {
	if port, wild := strings.CutPrefix(hostPort, "*:"); wild {
		return "tcp", ":" + port
	}
	if a, err := netip.ParseAddrPort(hostPort); err == nil && a.Addr().Is4() {
		return "tcp4", hostPort
	}
	return "tcp", hostPort
}
