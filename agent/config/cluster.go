package config

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
)

// cluster reads the cluster section. Its rules are checked in a fixed order, general ones
// first; all that are broken are reported.
func (l *loader) cluster(s *node) *Cluster {
	if s.kind != mapping {
		return nil
	}
	c := &Cluster{}
	l.decode(s, clusterKeys, "cluster.", c)
	if !slices.Contains(clusterKeys.key("backend").enum, c.Backend) {
		return c // reported as an unknown value
	}
	l.nodeName(c, s)
	l.tags(c, s)
	if c.Backend != backendGossip && c.Distribution == election.Spread {
		l.fail(s.get("distribution").pos, "cluster.distribution", "distribution spread needs the gossip backend: a lease has one holder",
			"use single-leader, or remove the key")
	}
	for _, block := range []string{backendEtcd, backendKubernetes, backendConsul} {
		if n := s.get(block); n != nil && block != c.Backend {
			l.fail(n.pos, "cluster."+block, "the "+block+" block is set, but the backend is "+c.Backend, "remove the block, or set backend: "+block)
		}
	}
	if c.Backend == backendGossip {
		l.gossip(c, s)
		return c
	}
	l.leaseBackend = c.Backend
	if block := s.get(c.Backend); block == nil || block.kind == mapping {
		map[string]func(c *Cluster, s, block *node){backendKubernetes: l.kubernetes, backendEtcd: l.etcd, backendConsul: l.consul}[c.Backend](c, s, block)
	}
	if store := s.get(c.Backend).get("tls"); store != nil {
		l.tlsFiles(store, "cluster."+c.Backend+".tls", TLSStore, tlsOf(store))
	}
	if n := s.get("electLeader"); n != nil && !c.ElectLeader {
		l.warn(n.pos, "cluster.electLeader", spell(n, "electLeader")+": false has no effect: the "+c.Backend+" backend always elects a leader", "remove the key")
	}
	c.ElectLeader = true
	for _, key := range []string{"listen", "tls", "peers", "interval", "driftAfter", "verifyPeerNames"} {
		if n := s.get(key); n != nil {
			hint := "remove the key"
			if key == "tls" && c.Backend == backendKubernetes {
				hint = "remove the key: certificates come from the service account or the kubeconfig"
			} else if key == "tls" {
				hint = "the connection to the store is not encrypted by this block; use " + c.Backend + ".tls"
			}
			l.warn(n.pos, "cluster."+key, spell(n, key)+" has no effect on the "+c.Backend+" backend", hint)
		}
	}
	return c
}

func (l *loader) nodeName(c *Cluster, s *node) {
	at := cmp.Or(s.get("nodeName"), s)
	key := spell(at, "nodeName")
	if c.NodeName != "" {
		if utf8.RuneCountInString(c.NodeName) > 256 || strings.ContainsFunc(c.NodeName, func(r rune) bool { return !unicode.IsPrint(r) }) {
			l.fail(at.pos, "cluster.nodeName", key+" must be at most 256 printable characters", "other nodes would not accept it")
		}
		return
	}
	var err error
	if c.NodeName, err = l.host.Hostname(); err != nil || c.NodeName == "" {
		l.fail(at.pos, "cluster.nodeName", "this machine has no host name to use as "+key, "set "+key)
	}
}

func (l *loader) gossip(c *Cluster, s *node) {
	g := &Gossip{}
	c.Gossip = g
	for _, key := range []string{"listen", "tls", "peers", "interval", "driftAfter"} {
		if n := s.get(key); n != nil && n.kind != clusterKeys.key(key).nodeKind() {
			return // further checks would report misleading errors
		}
	}
	for _, need := range [][2]string{
		{"listen", "e.g. listen: 0.0.0.0:8443"},
		{"tls", "nodes communicate over mutual TLS: set ca, cert and key"},
		{"peers", "list the other nodes: peers: [{host: node-b:8443}]"},
	} {
		if s.get(need[0]) == nil {
			l.fail(s.pos, "cluster."+need[0], "the gossip backend needs "+need[0], need[1])
		}
	}
	l.decode(s, clusterKeys, "cluster.", g)
	t := s.get("tls")
	files := tlsOf(t)
	g.CAFile, g.CertFile, g.KeyFile = files.CA, files.Cert, files.Key
	for _, key := range []string{"ca", "cert", "key"} {
		if n := t.get(key); n != nil && n.blank() {
			l.fail(n.pos, "cluster.tls."+key, "tls."+key+" is blank", "set it to the path of a PEM file")
		}
	}
	// Watch the certificates, so that a renewal takes effect before the next node is renewed.
	for _, path := range []string{g.CAFile, g.CertFile} {
		if path != "" {
			l.watch(path)
		}
	}
	if g.KeyFile != "" {
		l.privateFile(t.get("key"), "cluster.tls.key", g.KeyFile, false)
	}
	l.tlsFiles(t, "cluster.tls", TLSNode, files)
	l.peers(c, s)
}

func (l *loader) peers(c *Cluster, s *node) {
	listen, peers := s.get("listen"), s.get("peers")
	valid := true
	p := peerList{nodeName: c.NodeName}
	if listen != nil {
		var err error
		p.listen = listen.text
		if p.listenHost, p.listenPort, err = splitHostPort(listen.text); err != nil {
			l.fail(listen.pos, "cluster.listen", "listen "+quote(listen.text)+": "+err.Error(), "e.g. 0.0.0.0:8443")
			valid = false
		}
	}
	if peers == nil {
		return
	}
	var alike []string
	for i, item := range peers.items {
		n := item.get("host")
		if n == nil || n.kind != scalar {
			continue
		}
		host, port, err := splitHostPort(n.text)
		if err != nil {
			l.fail(n.pos, "cluster.peers["+strconv.Itoa(i)+"].host", "peer "+quote(n.text)+": "+err.Error(), "e.g. node-b.example.com:8443")
			valid = false
		} else if p.add(n.text, host, port) && p.looksLikeSelf(host, port) {
			alike = append(alike, n.text)
		}
	}
	c.Gossip.Peers = p.hosts
	if !valid {
		return
	}
	size := p.size()
	nodes := func(n int) string { return " the cluster has " + strconv.Itoa(n) + " node(s)" }
	if len(p.self) > 0 {
		l.note(peers.pos, "cluster.peers", andList(p.self)+plural(p.self, " is", " are")+" this node and not counted as a peer:"+nodes(size), "list the other nodes only")
	}
	elect := spell(s, "electLeader")
	switch {
	case c.ElectLeader && size == 2:
		l.fail(peers.pos, "cluster.peers", "a cluster of exactly 2 nodes cannot elect a leader: neither node is a majority alone", "add a third node, or set "+elect+": false")
	case size > 2 && size%2 == 0:
		l.warn(peers.pos, "cluster.peers", "a cluster of "+strconv.Itoa(size)+" nodes tolerates no more failures than one of "+strconv.Itoa(size-1), "use an odd number of nodes")
	}
	if len(alike) > 0 && size-len(alike) <= 2 {
		l.warn(peers.pos, "cluster.peers", andList(alike)+plural(alike, " looks", " look")+" like this node itself; without it"+nodes(size-len(alike)), "list the other nodes only")
	}
	if c.Distribution == election.Spread && !c.ElectLeader {
		l.warn(s.get("distribution").pos, "cluster.distribution", "distribution spread has no effect without "+elect, "set "+elect+": true")
	}
}

func plural(list []string, one, many string) string {
	if len(list) == 1 {
		return one
	}
	return many
}

// noteMemoryVotes adds a note that votes are lost on restart without a data directory.
func (l *loader) noteMemoryVotes(cfg *Config) {
	if cfg.DataDir == "" && cfg.Cluster != nil && cfg.Cluster.Gossip != nil && cfg.Cluster.ElectLeader &&
		slices.ContainsFunc(cfg.Jobs, func(j *scheduler.Job) bool { return j.ClusterPolicy == election.Leader }) {
		l.note(l.clusterAt, "dataDir", "without dataDir a node loses its votes on restart: if most nodes restart within a few seconds, Leader jobs that are due then do not run",
			"set dataDir on each node, or restart one node at a time, some seconds apart")
	}
}
