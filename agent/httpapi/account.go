package httpapi

import (
	"context"
	"net"
	"net/http"
	"os"
	"slices"
)

// accountContext is the context key of the user ID at the other end of a unix socket.
type accountContext struct{}

// withAccount is the http.Server.ConnContext callback.
func withAccount(ctx context.Context, conn net.Conn) context.Context {
	if socket, ok := conn.(*net.UnixConn); ok {
		if raw, err := socket.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) { // after an error the account is unknown
				if uid, err := socketAccount(int(fd)); err == nil {
					ctx = context.WithValue(ctx, accountContext{}, uid)
				}
			})
		}
	}
	return context.WithValue(ctx, loopbackContext{}, isTrustedLoopback(conn))
}

// peerAccount returns the user ID of a client on a unix socket.
func peerAccount(r *http.Request) (uid uint32, ok bool) {
	uid, ok = r.Context().Value(accountContext{}).(uint32)
	return uid, ok
}

// forwardingHeaders are those that proxies add to a request.
var forwardingHeaders = []string{"Forwarded", "Via", "X-Forwarded-For", "X-Real-Ip"}

// fromOwner reports whether a request comes from root or the agent's own account on a unix socket. A proxy passes on the
// requests of others, so its account does not count.
func fromOwner(r *http.Request) bool {
	uid, known := peerAccount(r)
	return known && !isForwarded(r) && isOwner(uid)
}

func isForwarded(r *http.Request) bool {
	return slices.ContainsFunc(forwardingHeaders, func(header string) bool { return len(r.Header.Values(header)) > 0 })
}

func isOwner(uid uint32) bool { return uid == 0 || int64(uid) == int64(os.Geteuid()) }
