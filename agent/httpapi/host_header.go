package httpapi

import (
	"net"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
)

// hostNames are the host names that an agent without tokens accepts, as protection against
// DNS rebinding: a web page can make its own name resolve to this machine, and the browser then
// lets it call the API. The Host header still has the page's name. So only names are accepted
// that no attacker can control: addresses, configured names, and names that public DNS does not
// have. With tokens or TLS there is no need for that.
type hostNames struct {
	own map[string]bool
	any bool
}

// newHostNames accepts the names in a configuration, and those of the machine and the node. HTTP/1.0
// clients send none.
func newHostNames(web *config.Web, node string) *hostNames {
	h := &hostNames{own: map[string]bool{}, any: slices.Contains(web.Hosts, "*")}
	machine, _ := os.Hostname() // "" on error
	for _, name := range slices.Concat(web.Hosts, []string{"", "localhost", "*.localhost", node, machine}) {
		h.own[plainHost(name)] = true
	}
	for _, l := range web.Listen {
		if host, _, err := net.SplitHostPort(l.Address); err == nil {
			h.own[plainHost(host)] = true
		}
	}
	return h
}

// localNames are the domains that are reserved for local use.
var localNames = []string{"localhost", "local", "internal", "home.arpa"}

// admits reports whether the Host header of a request is accepted.
func (h *hostNames) admits(r *http.Request) bool {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	tcp, ok := local.(*net.TCPAddr)
	if !ok || r.TLS != nil || h.any {
		return true // DNS rebinding affects only plain TCP
	}
	name := HostOf(r.Host)
	if _, err := netip.ParseAddr(name); err == nil || h.own[name] {
		return true
	}
	for i, c := range name {
		if c == '.' && h.own["*"+name[i:]] {
			return true
		}
	}
	// Anybody in the local network may control a local name. They can reach a public
	// address anyway, but not one on loopback.
	if tcp.IP.IsLoopback() {
		return false
	}
	return !strings.Contains(name, ".") ||
		slices.ContainsFunc(localNames, func(domain string) bool { return strings.HasSuffix(name, "."+domain) })
}

// HostOf returns the name or the address in a Host header, without a port.
func HostOf(header string) string {
	if host, _, err := net.SplitHostPort(header); err == nil {
		header = host
	}
	return plainHost(strings.TrimSuffix(strings.TrimPrefix(header, "["), "]"))
}

// plainHost normalises a host name for comparison.
func plainHost(name string) string { return strings.ToLower(strings.TrimSuffix(name, ".")) }

func hostError(r *http.Request) error {
	return bareError(http.StatusMisdirectedRequest, "this agent does not accept the host name "+quoteName(HostOf(r.Host))+
		": without tokens, unknown names are rejected to prevent DNS rebinding; "+
		"if the name is yours, add it to web.hosts, or configure web.tokens")
}
