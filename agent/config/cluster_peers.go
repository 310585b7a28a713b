package config

import (
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"unicode"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
)

// peerList collects peers and detects entries that refer to this node.
type peerList struct {
	listen     string
	listenHost string
	listenPort int
	nodeName   string
	hosts      []string        // without repeats and entries that are this node
	isHost     map[string]bool // hosts as a set
	self       []string        // the entries that are this node
}

// isWildcard reports whether the node listens on all addresses.
func isWildcard(host string) bool { return host == "*" || host == "0.0.0.0" || host == "::" }

// add adds a peer unless it is a duplicate or this node, and reports whether it did. Names are not
// resolved, because the cluster size must not depend on DNS.
func (p *peerList) add(peer, host string, port int) bool {
	switch {
	case p.isHost[peer]:
	case peer == p.listen, isWildcard(p.listenHost) && port == p.listenPort && (host == p.nodeName || p.ownLoopback(host)):
		p.self = append(p.self, peer)
	default:
		p.hosts, p.isHost[peer] = append(p.hosts, peer), true
		return true
	}
	return false
}

// ownLoopback reports whether a host is a literal loopback address of the family on which the node listens.
func (p *peerList) ownLoopback(host string) bool {
	addr, _ := netip.ParseAddr(host) // invalid for a name
	return isLoopback(host) && (p.listenHost == "*" || p.listenHost == "::" && addr.Is6() || p.listenHost == "0.0.0.0" && addr.Unmap().Is4())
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
	addr, _ := netip.ParseAddr(host) // invalid for a name
	return host == "localhost" || addr.Unmap() == netip.AddrFrom4([4]byte{127, 0, 0, 1}) || addr == netip.IPv6Loopback()
}

func (r *clusterReader) peers() {
	c, s := r.c, r.section
	listen, peers, valid := s.Get("listen"), s.Get("peers"), true
	p := peerList{isHost: map[string]bool{}, nodeName: c.NodeName}
	if listen != nil {
		var err error
		p.listen = listen.Text
		if p.listenHost, p.listenPort, err = splitHostPort(listen.Text); err != nil {
			r.Fail(listen.Pos, "cluster.listen", "listen "+diag.Quote(listen.Text)+": "+err.Error(), "e.g. 0.0.0.0:8443")
			valid = false
		}
	}
	if peers == nil {
		return
	}
	var alike []string
	for i, item := range peers.Items {
		n := item.Get("host")
		if !n.Is(tree.Scalar) {
			continue
		}
		host, port, err := splitHostPort(n.Text)
		if err != nil {
			r.Fail(n.Pos, "cluster.peers["+strconv.Itoa(i)+"].host", "peer "+diag.Quote(n.Text)+": "+err.Error(), "e.g. node-b.example.com:8443")
			valid = false
		} else if p.add(n.Text, host, port) && p.looksLikeSelf(host, port) {
			alike = append(alike, n.Text)
		}
	}
	c.Gossip.Peers = p.hosts
	if !valid {
		return
	}
	size := len(p.hosts) + 1 // with this node
	nodes := func(n int) string { return " the cluster has " + strconv.Itoa(n) + " node(s)" }
	if len(p.self) > 0 {
		r.Note(peers.Pos, "cluster.peers", diag.AndList(p.self)+plural(p.self, " is", " are")+" this node and not counted as a peer:"+nodes(size), "list the other nodes only")
	}
	elect := tree.Spell(s, "electLeader")
	switch {
	case len(p.hosts) > gossip.MaxPeers:
		message := fmt.Sprintf("%d peers are listed, and at most %d are supported", len(p.hosts), gossip.MaxPeers)
		r.Fail(peers.Pos, "cluster.peers", message, "divide the nodes among several clusters, or use a lease backend")
	case c.ElectLeader && size == 2:
		r.Fail(peers.Pos, "cluster.peers", "a cluster of exactly 2 nodes cannot elect a leader: neither node is a majority alone", "add a third node, or set "+elect+": false")
	case size > 2 && size%2 == 0:
		r.Warn(peers.Pos, "cluster.peers", "a cluster of "+strconv.Itoa(size)+" nodes tolerates no more failures than a cluster of "+strconv.Itoa(size-1), "use an odd number of nodes")
	}
	if len(alike) > 0 && size-len(alike) <= 2 {
		r.Warn(peers.Pos, "cluster.peers", diag.AndList(alike)+plural(alike, " looks", " look")+" like this node itself; without the duplicate,"+nodes(size-len(alike)), "list the other nodes only")
	}
	if size > 1 && s.Get("electLeader") == nil && r.ErrorCount() == 0 {
		r.Note(peers.Pos, "cluster.electLeader", "every node will run every job, because "+elect+" is false by default",
			"set "+elect+": true, with at least three nodes, to run each job on one of them; or set it to false explicitly to silence this warning")
	}
	if c.Distribution == election.Spread && !c.ElectLeader {
		r.Warn(s.Get("distribution").Pos, "cluster.distribution", "distribution spread has no effect without "+elect, "set "+elect+": true")
	}
}

// splitHostPort splits host:port strictly: a host, a port of 1 to 65535 in digits,
// and brackets around an IPv6 address. It returns the host without brackets.
func splitHostPort(s string) (host string, port int, err error) {
	const want = "write host:port"
	i := strings.LastIndexByte(s, ':')
	switch {
	case strings.Contains(s, "://"):
		return "", 0, errors.New("unexpected URL: " + want)
	case i < 0:
		return "", 0, errors.New("missing port: " + want)
	case strings.ContainsFunc(s, unicode.IsControl):
		return "", 0, errors.New("unexpected control character: " + want)
	}
	host, bracketed := strings.CutPrefix(s[:i], "[")
	if bracketed {
		if strings.IndexByte(s, ']') != i-1 {
			return "", 0, errors.New("misplaced brackets: write [address]:port")
		}
		host = strings.TrimSuffix(host, "]")
	}
	switch addr, _ := netip.ParseAddr(host); {
	case bracketed && !addr.Is6():
		return "", 0, errors.New("invalid IPv6 address in brackets")
	case bracketed:
	case strings.ContainsRune(host, ':'):
		return "", 0, errors.New("an IPv6 address needs brackets: write [address]:port")
	case strings.ContainsAny(host, "[]/ @"):
		return "", 0, errors.New("invalid host: " + want)
	case host == "":
		return "", 0, errors.New("missing host: " + want)
	}
	port, err = parsePort(s[i+1:])
	return host, port, err
}

func parsePort(s string) (int, error) {
	port, err := strconv.ParseUint(s, 10, 16)
	if err != nil || port == 0 {
		return 0, errors.New("the port must be a number from 1 to 65535")
	}
	return int(port), nil
}

// isLoopback reports whether a host is a literal loopback address.
func isLoopback(host string) bool {
	addr, err := netip.ParseAddr(host)
	return err == nil && addr.Unmap().IsLoopback()
}
