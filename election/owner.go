package election

import (
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"
	"strings"
)

// choose returns the owner of job among sorted nodes, "" if there are none. It prefers healthy nodes, then
// impaired nodes, then drained nodes, and finally nodes that are not ready for the job. An empty job name
// selects the leader, which is the node whose name sorts first.
func (v *View) choose(job string, nodes []string) string {
	nodes = v.readiest(nodes)
	nodes = avoiding(nodes, v.drainedNames())
	nodes = avoiding(nodes, v.impaired)
	if job == "" && len(nodes) > 0 {
		return nodes[0]
	}
	return rendezvous(job, nodes)
}

// avoiding returns nodes minus the names listed in some. If no node would remain, it returns nodes unchanged.
func avoiding(nodes, some []string) []string {
	if len(some) == 0 {
		return nodes
	}
	avoided := setOf(some)
	others := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return avoided[node] })
	if len(others) == 0 {
		return nodes
	}
	return others
}

// impairedNames lists the nodes that are known to be impaired or slow. A node's own report overrides what other nodes
// report about it.
func (s *State) impairedNames() []string {
	impaired := make(names, len(s.Peers))
	impaired[s.NodeName] = s.Impaired || s.Slow
	for i := range s.Peers {
		if p := &s.Peers[i]; p.Status.Fresh() && p.NodeName != s.NodeName {
			impaired[p.NodeName] = p.Impaired || p.Slow
			for _, m := range p.members() {
				if !m.Impaired && !m.Slow {
					continue
				}
				if _, known := impaired[m.NodeName]; !known {
					impaired[m.NodeName] = true
				}
			}
		}
	}
	maps.DeleteFunc(impaired, func(_ string, is bool) bool { return !is })
	return impaired.sorted()
}

// rendezvous returns the node with the highest score for job, "" for no nodes. When a node leaves, only its
// own jobs move.
func rendezvous(job string, nodes []string) string {
	var (
		winner string
		high   uint64
		buf    [256]byte // most names fit: no allocation
	)
	key := append(append(buf[:0], job...), 0)
	for i, node := range nodes {
		score := score(append(key, node...))
		if i == 0 || score > high || score == high && node > winner {
			winner, high = node, score
		}
	}
	return winner
}

// score is the first eight bytes of the SHA-256 of job, a zero byte and node, read as
// a big-endian number.
func score(jobAndNode []byte) uint64 {
	sum := sha256.Sum256(jobAndNode)
	return binary.BigEndian.Uint64(sum[:8])
}

// Selector says on which nodes a job may run. Each term is the name or a tag of a node, or several of these
// joined by "+". A "!" before a term excludes the nodes that match the term. The empty Selector matches all
// nodes.
type Selector []string

// Matches reports whether the selector allows a node. The node must not match any "!" term. If there are
// positive terms, it must match at least one.
func (s Selector) Matches(name string, tags []string) bool {
	restricted, listed := false, false
	for _, term := range s {
		term, excludes := strings.CutPrefix(term, "!")
		has := hasTerm(name, tags, term)
		if excludes && has {
			return false
		}
		restricted, listed = restricted || !excludes, listed || has
	}
	return listed || !restricted
}

// Names is like Matches, but requires a positive term that selects the node. A worker runs only jobs that
// select it explicitly in this way.
func (s Selector) Names(name string, tags []string) bool {
	includes := func(term string) bool { return !strings.HasPrefix(term, "!") }
	return slices.ContainsFunc(s, includes) && s.Matches(name, tags)
}

// hasTerm reports whether a node's name and tags match the whole term, or all of its "+"-separated parts.
// Names and tags can contain "+" too.
func hasTerm(name string, tags []string, term string) bool {
	has := func(word string) bool { return word == name || slices.Contains(tags, word) }
	if has(term) {
		return true
	}
	for part := range strings.SplitSeq(term, "+") {
		if !has(part) {
			return false
		}
	}
	return true
}

// String returns the Selector as it is configured: nodes: [db, !gpu].
func (s Selector) String() string { return "nodes: [" + strings.Join(s, ", ") + "]" }

// Excluded returns the decision of a node that does not match.
func (s Selector) Excluded() Decision {
	if len(s) == 0 {
		return Decision{Code: CodeNoVote, Reason: workerReason}
	}
	return Decision{Code: CodeExcluded, Reason: "this node does not match " + s.String()}
}

// Unavailable returns the decision while no matching node is available.
func (s Selector) Unavailable() Decision {
	return Decision{Code: CodeNoNode, Reason: "no node that matches " + s.String() + " is available"}
}

// Among returns a view in which only the voters that match s, and the workers that s selects explicitly, can
// own a job. All voters still count for the quorum. A nil view is returned unchanged.
//
// On a lease backend, the view is unchanged if the leader matches or is unknown. Otherwise the first matching
// candidate owns the job without the lease, so the result has no Lease.
func (v *View) Among(s Selector) *View {
	if v == nil || len(s) == 0 || slices.Equal(s, v.selector) {
		return v
	}
	if l := v.state.Lease; l != nil {
		leaderMatches := slices.ContainsFunc(l.candidatesFor(s), func(c Candidate) bool { return c.Leads })
		if leaderMatches || len(l.Candidates) == 0 {
			return v
		}
		return v.withoutLease(s)
	}
	matching := func(lists ...[]string) []string {
		nodes := slices.DeleteFunc(slices.Concat(lists...), func(name string) bool { return !v.Selects(s, name, v.tags[name]) })
		return sortedSet(nodes)
	}
	among := *v
	among.selector = s
	among.electorate = matching(v.electorate, v.eligibleWorkers)
	among.availableElectorate = matching(v.availableElectorate, v.availableWorkers)
	among.eligibleWorkers, among.availableWorkers = nil, nil // Those that match are in the electorates now.
	if !v.Quorate() && len(v.workers) > 0 {
		among.settled = v.state.converged() // Without a quorum, a worker not yet contacted could also run the job.
	}
	among.twins = nil
	for _, t := range v.twins {
		among.twins = append(among.twins, twin{t.instanceID, matching(t.electorate)})
	}
	return &among
}

// Essence returns the part of a result of Among that Decide depends on. Unlike the rows, that part does not change with
// every exchange, so views can be compared by it. It returns nil if Decide depends on the rows too.
func (v *View) Essence() any {
	if !v.Quorate() || len(v.lacking) > 0 {
		return nil
	}
	essence := *v
	essence.state.Peers, essence.state.Rounds = nil, 0
	essence.voters, essence.named, essence.tags, essence.workers, essence.confined = nil, nil, nil, nil, nil
	return essence
}

// withoutLease returns the view of a lease backend in which the matching candidates own jobs without holding the lease.
func (v *View) withoutLease(s Selector) *View {
	among := *v
	among.selector = s
	among.state.Lease = nil
	among.state.ElectLeader, among.state.Distribution = true, SingleLeader
	among.wrongClock = false // candidatesFor takes wrong clocks into account.
	for _, c := range v.state.Lease.candidatesFor(s) {
		among.electorate = append(among.electorate, c.NodeName)
	}
	among.availableElectorate = among.electorate
	return &among
}

// Selects reports whether a node may run a Leader or PreferLeader job with a Selector.
func (v *View) Selects(s Selector, node string, tags []string) bool {
	if v.confined[node] {
		return s.NamesConfined(node, tags)
	}
	if v.workers[node] {
		return s.Names(node, tags)
	}
	return s.Matches(node, tags)
}

// tagsByNode collects the tags of the nodes. A node's own report overrides what other nodes report about it.
func (s *State) tagsByNode() map[string][]string {
	tags := make(map[string][]string, len(s.Peers))
	for i := range s.Peers {
		for _, m := range s.Peers[i].members() {
			if len(m.Tags) > 0 {
				tags[m.NodeName] = m.Tags
			}
		}
	}
	for i := range s.Peers {
		if p := &s.Peers[i]; p.Status.Fresh() {
			tags[p.NodeName] = p.Tags
		}
	}
	tags[s.NodeName] = s.Tags
	return tags
}
