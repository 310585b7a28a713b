package config

import (
	"net"
	"strconv"
	"strings"
)

// openListeners warns about listeners that let other accounts or machines use the API
// without a token.
func (l *loader) openListeners(n *node, w *Web) {
	listen := n.get("listen")
	if listen == nil || listen.kind != list || len(w.Tokens) > 0 {
		return
	}
	// Inline texts are the built-in sample, whose jobs are harmless.
	root := l.host.Root() && len(l.sources.Inline) == 0
	const everyAccount = "there is no token: every account on this machine can start jobs and read their output, and the agent runs as root"
	token := "set " + spell(n, authTokenName)
	sockets := false
	for i, item := range listen.items {
		parsed, problem := parseListener(item.text)
		if item.kind != scalar || problem != "" {
			continue
		}
		key := "web.listen[" + strconv.Itoa(i) + "]"
		switch {
		case parsed.Scheme == "unix":
			sockets = true
		case !loopbackOnly(parsed.Address):
			message := "there is no token: every machine that can reach this address can start jobs and read their output"
			if len(w.Hosts) == 0 && parsed.Scheme == "http" {
				message += "; requests for host names other than this machine's are rejected unless listed in hosts"
			}
			l.warn(item.pos, key, message, token)
		case root:
			l.warn(item.pos, key, everyAccount, token+", or listen on a socket only, such as unix:///run/yacron2/api.sock")
		}
	}
	if root && sockets && w.SocketMode != nil && *w.SocketMode&0o002 != 0 {
		l.warn(n.get("socketMode").pos, "web.socketMode", everyAccount, token+", or a mode such as 0660")
	}
}

// loopbackOnly reports whether only this machine can reach an address.
func loopbackOnly(address string) bool {
	host, _, err := net.SplitHostPort(address)
	return err == nil && (isLoopback(host) || host == "localhost" || strings.HasSuffix(host, ".localhost"))
}
