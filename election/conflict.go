package election

import (
	"fmt"
	"slices"
	"strings"
)

// computeConflicts finds node names that several processes use, and peers with another
// size or policy.
func (v *View) computeConflicts() {
	s := &v.state
	v.conflictingInstances = make(map[string]bool)
	seen := []Member{{NodeName: s.NodeName, InstanceID: s.InstanceID}}
	fresh := make([]*Peer, 0, len(s.Peers))
	for i := range s.Peers {
		if p := &s.Peers[i]; p.Status.Fresh() && p.Status != StatusSelf {
			fresh = append(fresh, p)
			seen = append(seen, Member{NodeName: p.NodeName, InstanceID: p.InstanceID})
		}
	}
	users := v.addNameConflicts(seen)
	for _, p := range fresh {
		// Most lists name the same processes as this node's own and need no second look.
		if slices.ContainsFunc(p.members(), func(m Member) bool { return users[m.NodeName] != m.InstanceID }) {
			v.addNameConflicts(p.members())
		}
	}
	delete(v.conflictingInstances, s.InstanceID)

	for _, p := range fresh {
		if p.Status != StatusAgreed {
			continue
		}
		if v.otherSize(p) {
			v.conflictingSizes = append(v.conflictingSizes, p.DeclaredSize)
			v.conflictingInstances[p.InstanceID] = true
		}
		for _, text := range v.policyDifferences(p) {
			v.conflictingPolicies = append(v.conflictingPolicies, text)
			v.conflictingInstances[p.InstanceID] = true
		}
	}
	v.conflictNames = sortedSet(v.conflictNames)
	v.conflictingSizes = sortedSet(v.conflictingSizes)
	v.conflictingPolicies = sortedSet(v.conflictingPolicies)
}

// addNameConflicts adds the names that two processes in a members list use. Both answered
// the node that made the list, so they run at the same time. Two lists are not compared:
// after a restart, one may still have the old process. It returns one instance per name.
func (v *View) addNameConflicts(members []Member) (users map[string]string) {
	users = make(map[string]string, len(members))
	for _, m := range members {
		if m.NodeName == "" || m.InstanceID == "" {
			continue
		}
		other, used := users[m.NodeName]
		if !used {
			users[m.NodeName] = m.InstanceID
		} else if other != m.InstanceID {
			v.conflictNames = append(v.conflictNames, m.NodeName)
			v.conflictingInstances[other], v.conflictingInstances[m.InstanceID] = true, true
		}
	}
	return users
}

// otherSize reports whether the peer declares a different size. Such nodes must not count for each other:
// two majorities of different sizes can be disjoint.
func (v *View) otherSize(p *Peer) bool { return p.DeclaredSize != 0 && p.DeclaredSize != v.size }

// policyDifferences lists the settings in which the peer differs, its value first. The format is part of
// the API.
func (v *View) policyDifferences(p *Peer) []string {
	var out []string
	if p.DeclaredPolicy != "" && p.DeclaredPolicy != v.Distribution() {
		out = append(out, fmt.Sprintf("distribution '%s' != '%s'", p.DeclaredPolicy, v.Distribution()))
	}
	if e := p.DeclaredElectLeader; e != nil && *e != v.state.ElectLeader {
		out = append(out, fmt.Sprintf("electLeader %s != %s", formatBool[*e], formatBool[v.state.ElectLeader]))
	}
	return out
}

var formatBool = map[bool]string{true: "True", false: "False"}

// ConflictText says in words what pauses Leader jobs; "" without a conflict.
func (v *View) ConflictText() string {
	var parts []string
	if len(v.conflictNames) > 0 {
		parts = append(parts, "more than one process uses the node name "+joinFirst(v.conflictNames))
	}
	if len(v.conflictingSizes) > 0 {
		parts = append(parts, fmt.Sprintf("this node counts %d nodes, peers count %s", v.size, joinFirst(v.conflictingSizes)))
	}
	if len(v.conflictingPolicies) > 0 {
		parts = append(parts, "peers use different election settings: "+joinFirst(v.conflictingPolicies))
	}
	return strings.Join(parts, "; ")
}

// joinFirst joins the first few elements of a list whose length peers control.
func joinFirst[T any](list []T) string {
	const shown = 5
	texts := make([]string, 0, shown+1)
	for _, x := range list[:min(len(list), shown)] {
		texts = append(texts, fmt.Sprint(x))
	}
	if more := len(list) - shown; more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(texts, ", ")
}

// twin is a lower instance of this node's own name, with the nodes among which it
// chooses.
type twin struct {
	instanceID string
	electorate []string
}

// computeTwins collects the instances that run PreferLeader jobs before this one: fresh
// rows with this node's name and a lower instance id.
func (v *View) computeTwins() {
	s := &v.state
	for i := range s.Peers {
		p := &s.Peers[i]
		if p.NodeName != s.NodeName || p.Status == StatusSelf || !p.Status.Fresh() || p.Stopping ||
			p.InstanceID == "" || p.InstanceID >= s.InstanceID {
			continue
		}
		v.twins = append(v.twins, twin{p.InstanceID, normalize(slices.Concat([]string{s.NodeName}, p.MutualAgreeing))})
	}
}

// lowerTwin returns the twin that is the available owner of job according to its report, "" if none is.
func (v *View) lowerTwin(job string) string {
	for _, t := range v.twins {
		if v.choose(job, t.electorate) == v.state.NodeName {
			return t.instanceID
		}
	}
	return ""
}
