package election

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// MaxLacks is the maximum number of jobs that a Readiness lists. It is small because each node forwards the
// lists of all other nodes in a single message.
const MaxLacks = 50

// maxUnreadyShown is the number of nodes that the reason of a Decision names as not ready.
const maxUnreadyShown = 5

// Lacks maps each job that a node cannot start to what is missing on the node, such as an account.
type Lacks map[string]string

// Readiness says which jobs a node cannot start, so that the election can prefer other nodes as their owners. It is a
// compact form of the node's Lacks, with hashes instead of job names and without the reasons.
type Readiness struct {
	Unready   string // digests of the names of jobs, separated by spaces
	Truncated bool   // there are more such jobs
}

// SetLacks sets Lacks and Readiness, with the first MaxLacks jobs by name.
func (s *State) SetLacks(all Lacks) {
	jobs := slices.Sorted(maps.Keys(all))
	var digests []string
	s.Lacks = make(Lacks)
	for _, job := range jobs[:min(len(jobs), MaxLacks)] {
		s.Lacks[job] = all[job]
		digests = append(digests, digestOf(job))
	}
	s.Readiness = Readiness{Unready: strings.Join(digests, " "), Truncated: len(jobs) > MaxLacks}
}

// digestOf returns a hash of a job name, at most six characters long. A collision only makes all nodes prefer
// another owner.
func digestOf(job string) string {
	const bits = 31
	return strconv.FormatUint(score([]byte(job))>>(64-bits), 36)
}

func (r Readiness) lists(digest string) bool {
	for listed := range strings.FieldsSeq(r.Unready) {
		if listed == digest {
			return true
		}
	}
	return false
}

// lackingNodes returns the Readiness of the nodes that cannot start some job. A node's own report overrides
// what other nodes report about it.
func (s *State) lackingNodes() map[string]Readiness {
	nodes := make(map[string]Readiness)
	for i := range s.Peers {
		for _, m := range s.Peers[i].members() {
			if m.Readiness.Unready != "" {
				nodes[m.NodeName] = m.Readiness
			}
		}
	}
	for i := range s.Peers {
		switch p := &s.Peers[i]; {
		case !p.Status.Fresh():
		case p.Readiness.Unready == "":
			delete(nodes, p.NodeName)
		default:
			nodes[p.NodeName] = p.Readiness
		}
	}
	nodes[s.NodeName] = s.Readiness
	maps.DeleteFunc(nodes, func(_ string, r Readiness) bool { return r.Unready == "" })
	return nodes
}

// For returns the view to use for choosing a job's owner. It is like Among, but nodes that are not ready for
// the job are chosen last. A job without a Selector stays with its usual owner. A nil view is returned
// unchanged.
func (v *View) For(job string, s Selector) *View {
	among := v.Among(s)
	if v == nil || len(s) == 0 || len(v.lacking) == 0 {
		return among
	}
	narrowed := *among
	narrowed.job = job
	digest := digestOf(job)
	for _, node := range sortedSet(slices.Concat(among.electorate, among.availableElectorate)) {
		switch r := v.lacking[node]; {
		case r.lists(digest):
			narrowed.unready = append(narrowed.unready, node)
		case r.Truncated:
			narrowed.maybeUnready = append(narrowed.maybeUnready, node)
		}
	}
	return &narrowed
}

// readiest returns the subset of nodes that are most likely to be able to start the job. The view must come
// from For.
func (v *View) readiest(nodes []string) []string {
	return avoiding(avoiding(nodes, v.unready), v.maybeUnready)
}

// Lack says why a node is not ready for a job.
type Lack struct {
	Node, Reason string
}

// Unready lists the available nodes that match the job's selector but cannot start the job. The view must come
// from For, or be nil.
func (v *View) Unready() (list []Lack) {
	if v == nil {
		return nil
	}
	for _, node := range v.unready {
		reason := cmp.Or(v.lacksOf(node)[v.job], "its log says what it lacks")
		list = append(list, Lack{Node: node, Reason: reason})
	}
	return list
}

// lacksOf returns the Lacks of a node, or nil if that node is not directly reachable.
func (v *View) lacksOf(node string) Lacks {
	if node == v.state.NodeName {
		return v.state.Lacks
	}
	for _, p := range v.named[node] {
		if p.Status.Fresh() {
			return p.Lacks
		}
	}
	return nil
}

// unreadyText describes the nodes that are not ready, as a suffix for Decision.Reason. It is usually "".
func (v *View) unreadyText() string {
	var clauses []string
	for _, lack := range v.Unready() {
		clauses = append(clauses, "; "+lack.Node+" is not ready: "+lack.Reason)
	}
	for _, node := range v.maybeUnready {
		clauses = append(clauses, fmt.Sprintf("; %s is not ready for more than %d jobs, which its log lists", node, MaxLacks))
	}
	if len(clauses) > maxUnreadyShown {
		clauses = append(clauses[:maxUnreadyShown], fmt.Sprintf("; %d nodes in all are not ready", len(clauses)))
	}
	return strings.Join(clauses, "")
}
