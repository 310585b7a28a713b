package httpapi

import (
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"

	"github.com/yacron2/yacron2/api"
)

// errLocalOnly refuses a TCP client that an agent without tokens does not trust.
var errLocalOnly = &statusError{status: http.StatusUnauthorized, code: api.CodeLocalOnly, bare: true,
	text: "this agent has no tokens, so it answers only " + loopbackClients + ", on a loopback address and without a proxy; " +
		"to admit other clients, add a token with 'yacron2 token create', or set web.anonymousScopes"}

// loopbackContext is the context key that says whether a connection passed isTrustedLoopback.
type loopbackContext struct{}

// isTrustedLoopback reports whether a connection is a TCP connection from this machine whose client needs no token.
func isTrustedLoopback(conn net.Conn) bool {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	if _, ok := conn.(*net.TCPConn); !ok {
		return false
	}
	client, server := addrPort(conn.RemoteAddr()), addrPort(conn.LocalAddr())
	return client.Addr().IsLoopback() && server.Addr().IsLoopback() && trustsLoopbackClient(client, server)
}

// addrPort converts a TCP address. A listener for both IP versions reports IPv4 addresses in the form of IPv6.
func addrPort(address net.Addr) netip.AddrPort {
	tcp, _ := address.(*net.TCPAddr)
	return netip.AddrPortFrom(tcp.AddrPort().Addr().Unmap(), tcp.AddrPort().Port())
}

// isLocal reports whether an agent without tokens answers a request. The mode of a unix socket has already decided who
// can connect to it.
func isLocal(r *http.Request) bool {
	if _, overTCP := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr); !overTCP {
		return true
	}
	trusted, _ := r.Context().Value(loopbackContext{}).(bool)
	return trusted && !isForwarded(r)
}
