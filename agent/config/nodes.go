package config

import (
	"cmp"
	"strconv"
	"strings"
	"unicode"

	"github.com/yacron2/yacron2/election"
)

// Limits of one tag and of all tags joined by spaces, in bytes. Peers reject longer ones.
const (
	maxTagLength  = 64
	maxTagsLength = 256
)

// nodes reads where the job may run.
func (b *jobBuilder) nodes() {
	n := b.all.get("nodes")
	if !n.is(list) {
		return
	}
	if len(n.items) > 0 && b.leaseBackend != "" && b.job.ClusterPolicy != election.EveryNode {
		b.fail(n.pos, "nodes", "nodes needs the gossip backend: with "+b.leaseBackend+", the holder of the lease runs every "+string(b.job.ClusterPolicy)+" job",
			"remove the key, set "+spell(n, "clusterPolicy")+" to EveryNode, or set cluster.backend to gossip")
	}
	seen := map[string]bool{}
	for _, item := range n.items {
		switch name := strings.TrimPrefix(item.text, "!"); {
		case item.bad || item.kind != scalar:
		case name == "":
			b.fail(item.pos, "nodes", quote(item.text)+" is not a node name or tag", "write the name or a tag of a node")
		case strings.ContainsFunc(name, election.Misleads):
			b.fail(item.pos, "nodes", quote(item.text)+" contains control characters", "remove them")
		case seen[name]:
			b.fail(item.pos, "nodes", quote(name)+" is listed twice", "remove one of them")
		default:
			seen[name] = true
			b.job.Nodes = append(b.job.Nodes, item.text)
		}
	}
	if c := b.cfg.Cluster; c != nil {
		b.job.Excluded = !b.job.Nodes.Matches(cmp.Or(b.sources.NodeName, c.NodeName), c.Tags)
		return
	}
	host, _ := b.host.Hostname() // an agent without a name does not start
	name := cmp.Or(b.sources.NodeName, host)
	b.job.Excluded = !b.job.Nodes.Matches(name, nil)
	if b.job.Excluded && b.out.errors == 0 {
		b.warn(n.pos, "nodes", "this node ("+name+") does not match, and there is no cluster: the job never runs", "add the name of this node, or remove the key")
	}
}

// tags checks the tags of this node.
func (l *loader) tags(c *Cluster, s *node) {
	n := s.get("tags")
	if len(strings.Join(c.Tags, " ")) > maxTagsLength {
		l.fail(n.pos, "cluster.tags", "the tags have more than "+strconv.Itoa(maxTagsLength)+" bytes in total", "use fewer or shorter tags")
	}
	seen := map[string]bool{}
	for _, item := range n.elements() {
		switch {
		case item.text == "" || len(item.text) > maxTagLength || strings.HasPrefix(item.text, "!") ||
			strings.ContainsFunc(item.text, func(r rune) bool { return !unicode.IsPrint(r) || r == ' ' }):
			l.fail(item.pos, "cluster.tags", quote(item.text)+" is not a valid tag", "write 1 to 64 printable characters without spaces, such as db; do not start with !")
		case seen[item.text]:
			l.fail(item.pos, "cluster.tags", "duplicate tag "+item.text, "remove one of them")
		}
		seen[item.text] = true
	}
}
