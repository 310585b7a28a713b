package config

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/election"
)

// clusterReader reads the cluster section.
type clusterReader struct {
	*decoder
	section *tree.Node
	c       *Cluster // the result
}

// readCluster reads the cluster section. Its rules are checked in a fixed order, general ones
// first; all that are broken are reported.
func readCluster(d *decoder, s *tree.Node) *Cluster {
	if s.Kind != tree.Mapping {
		return nil
	}
	c := decoded[Cluster](d, s, clusterKeys, "cluster.")
	r := &clusterReader{d, s, c}
	if !slices.Contains(clusterKeys.key("backend").enum, c.Backend) {
		return c // reported as an unknown value
	}
	r.nodeName()
	r.tags()
	if c.Backend != backendGossip && c.Distribution == election.Spread {
		r.Fail(s.Get("distribution").Pos, "cluster.distribution", "distribution spread needs the gossip backend: a lease backend always has a leader",
			"remove the key, and set distribution: spread for the jobs or in defaults instead")
	}
	for _, block := range []string{backendEtcd, backendKubernetes, backendConsul} {
		if n := s.Get(block); n != nil && block != c.Backend {
			r.Fail(n.Pos, "cluster."+block, "the "+block+" block is set, but the backend is "+c.Backend, "remove the block, or set backend: "+block)
		}
	}
	if c.Backend == backendGossip {
		r.gossip()
		return c
	}
	switch block := s.Get(c.Backend); {
	case block != nil && block.Kind != tree.Mapping:
	case c.Backend == backendKubernetes:
		r.kubernetes(block)
	case c.Backend == backendEtcd:
		r.etcd(block)
	default:
		r.consul(block)
	}
	r.tlsFiles(s.Get(c.Backend).Get("tls"), "cluster."+c.Backend+".tls", TLSStore)
	if n := s.Get("electLeader"); n != nil && !c.ElectLeader {
		r.Warn(n.Pos, "cluster.electLeader", tree.Spell(n, "electLeader")+": false has no effect: the "+c.Backend+" backend always elects a leader", "remove the key")
	}
	c.ElectLeader = true
	when, tlsHint := "on the "+c.Backend+" backend", "this block does not apply to the connection to the store; use "+c.Backend+".tls"
	if c.Backend == backendKubernetes {
		tlsHint = "remove the key: certificates come from the service account or the kubeconfig"
	}
	r.noEffect(s, "cluster.", when, "remove the key", "advertise", "confined", "listen")
	r.noEffect(s, "cluster.", when, tlsHint, "tls")
	r.noEffect(s, "cluster.", when, "remove the key", "peers", "interval", "driftAfter", "verifyPeerNames")
	return c
}

func (r *clusterReader) nodeName() {
	c, at := r.c, cmp.Or(r.section.Get("nodeName"), r.section)
	key := tree.Spell(at, "nodeName")
	if c.NodeName != "" {
		if utf8.RuneCountInString(c.NodeName) > 256 || strings.ContainsFunc(c.NodeName, func(r rune) bool { return !unicode.IsPrint(r) }) {
			r.Fail(at.Pos, "cluster.nodeName", key+" must be at most 256 printable characters", "other nodes would not accept it")
		}
		return
	}
	var err error
	if c.NodeName, err = r.host.Hostname(); err != nil || c.NodeName == "" {
		r.Fail(at.Pos, "cluster.nodeName", "this machine has no host name to use as "+key, "set "+key)
	}
}

func (r *clusterReader) gossip() {
	g, s := &Gossip{}, r.section
	r.c.Gossip = g
	for _, key := range []string{"advertise", "listen", "tls", "peers", "interval", "driftAfter"} {
		if n := s.Get(key); n != nil && n.Kind != clusterKeys.key(key).nodeKind() {
			return // further checks would report misleading errors
		}
	}
	r.decode(s, clusterKeys, "cluster.", g)
	if g.Confined {
		r.confined()
		return
	}
	if s.Get("advertise") != nil {
		r.advertised()
		return
	}
	for _, need := range [][2]string{
		{"listen", "e.g. listen: 0.0.0.0:8443"},
		{"tls", "nodes communicate over mutual TLS: set ca, cert and key"},
		{"peers", "list the other nodes: peers: [{host: node-b:8443}]"},
	} {
		if s.Get(need[0]) == nil {
			r.Fail(s.Pos, "cluster."+need[0], "the gossip backend needs "+need[0], need[1])
		}
	}
	t := s.Get("tls")
	for _, key := range []string{"ca", "cert", "key"} {
		if n := t.Get(key); n.Blank() {
			r.Fail(n.Pos, "cluster.tls."+key, "tls."+key+" is blank", "set it to the path of a PEM file")
		}
	}
	files := r.tlsFiles(t, "cluster.tls", TLSNode)
	g.CAFile, g.CertFile, g.KeyFile = files.CA, files.Cert, files.Key
	// Watch the certificates, so that a renewal takes effect before the next node is renewed.
	r.disk.watch(g.CAFile)
	r.disk.watch(g.CertFile)
	r.peers()
}

// withRoster reads the section of a node whose data directory has the peers and the key. cause is the key that says so.
func (r *clusterReader) withRoster(cause string) {
	c, g, s := r.c, r.c.Gossip, r.section
	for _, key := range []string{"tls", "peers"} {
		if n := s.Get(key); n != nil {
			r.Fail(n.Pos, "cluster."+key, tree.Spell(n, key)+" cannot be combined with "+cause+": the member list and the keys are stored in dataDir", "remove one of the two")
		}
	}
	if n := s.Get("electLeader"); n != nil && !c.ElectLeader {
		r.Fail(n.Pos, "cluster.electLeader", "a cluster with "+cause+" always elects a leader", "remove the key")
	}
	r.noEffect(s, "cluster.", "with "+cause, "remove the key", "verifyPeerNames")
	c.ElectLeader, g.VerifyPeerNames = true, false
}

// confined reads the section of a confined worker.
func (r *clusterReader) confined() {
	r.withRoster("confined")
	for _, key := range []string{"advertise", "listen"} {
		if n := r.section.Get(key); n != nil {
			r.Fail(n.Pos, "cluster."+key, key+" cannot be combined with confined: a confined worker makes only outgoing connections", "remove the key")
		}
	}
	r.noEffect(r.section, "cluster.", "on a confined worker", "run yacron2 cluster tag on a voter", "tags")
	r.c.Tags = nil
}

// advertised reads the section of a member that the others dial.
func (r *clusterReader) advertised() {
	r.withRoster("advertise")
	g, s := r.c.Gossip, r.section
	host, port, err := splitHostPort(g.Advertise)
	if err == nil && isWildcard(host) {
		err = errors.New("other nodes cannot connect to a wildcard address")
	}
	if err != nil {
		r.Fail(s.Get("advertise").Pos, "cluster.advertise", "advertise "+diag.Quote(g.Advertise)+": "+err.Error(), "e.g. node-a.example.com:9443")
	}
	if n := s.Get("listen"); n == nil {
		g.Listen = "*:" + strconv.Itoa(port)
	} else if _, _, err := splitHostPort(g.Listen); err != nil {
		r.Fail(n.Pos, "cluster.listen", "listen "+diag.Quote(g.Listen)+": "+err.Error(), "e.g. 0.0.0.0:9443")
	}
}

// tags checks the tags of this node.
func (r *clusterReader) tags() {
	n := r.section.Get("tags")
	if !election.TagsFit(r.c.Tags) {
		r.Fail(n.Pos, "cluster.tags", "the tags have more than "+strconv.Itoa(election.MaxTagsLength)+" bytes in total", "use fewer or shorter tags")
	}
	seen := map[string]bool{}
	for _, item := range n.Elements() {
		switch {
		case !election.ValidTag(item.Text):
			r.Fail(item.Pos, "cluster.tags", diag.Quote(item.Text)+" is not a valid tag", "write 1 to 64 printable characters without spaces, such as db; do not start with !")
		case seen[item.Text]:
			r.Fail(item.Pos, "cluster.tags", "duplicate tag "+item.Text, "remove one of them")
		}
		seen[item.Text] = true
	}
}
