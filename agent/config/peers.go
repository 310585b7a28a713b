package config

import (
	"net/netip"
	"slices"
	"strings"
)

// peerList is the list of peers with everything that the rules about it need.
type peerList struct {
	listen     string
	listenHost string
	listenPort int
	nodeName   string
	hosts      []string // without repeats and entries that are this node
	self       []string // the entries that are this node
}

// isWildcard reports whether the node listens on all addresses.
func isWildcard(host string) bool { return host == "*" || host == "0.0.0.0" || host == "::" }

// add takes one valid peer, unless it is a repeat or plainly this node itself, and reports
// whether it did. No name is resolved: the size of a cluster must not depend on DNS.
func (p *peerList) add(peer, host string, port int) bool {
	switch {
	case slices.Contains(p.hosts, peer):
	case peer == p.listen, isWildcard(p.listenHost) && port == p.listenPort && (host == p.nodeName || p.ownLoopback(host)):
		p.self = append(p.self, peer)
	default:
		p.hosts = append(p.hosts, peer)
		return true
	}
	return false
}

// ownLoopback reports whether a literal loopback address is of the family on which
// the node listens.
func (p *peerList) ownLoopback(host string) bool {
	addr, err := netip.ParseAddr(host)
	if err != nil || !addr.Unmap().IsLoopback() {
		return false
	}
	switch p.listenHost {
	case "0.0.0.0":
		return addr.Unmap().Is4()
	case "::":
		return addr.Is6()
	}
	return true
}

// looksLikeSelf reports whether a peer that was kept may still be this node. Each address
// of 127.0.0.0/8 can have a node of its own, unless one of them listens on all addresses.
func (p *peerList) looksLikeSelf(host string, port int) bool {
	label, _, _ := strings.Cut(host, ".")
	if _, err := netip.ParseAddr(host); err == nil {
		label = ""
	}
	switch {
	case isWildcard(p.listenHost) && label != "" && label == p.nodeName:
		return true
	case port != p.listenPort:
		return false
	case isWildcard(p.listenHost):
		return isLoopback(host) || host == "localhost"
	}
	return isLocalhost(host) && isLocalhost(p.listenHost)
}

// isLocalhost reports whether a host is the name localhost or an address that it stands for.
func isLocalhost(host string) bool {
	addr, err := netip.ParseAddr(host)
	if err != nil {
		return host == "localhost"
	}
	return addr.Unmap() == netip.AddrFrom4([4]byte{127, 0, 0, 1}) || addr == netip.IPv6Loopback()
}

// size is the number of nodes: the peers and this one.
func (p *peerList) size() int { return len(p.hosts) + 1 }
