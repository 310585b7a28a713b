package election

import (
	"fmt"
	"slices"
	"strings"
)

// Conflicts are the differences between nodes that pause Leader jobs. The lists are sorted.
type Conflicts struct {
	Names    []string // that two or more processes use
	Sizes    []int    // the other sizes that agreed peers declare
	Policies []string // the other distributions and elect-leader settings that they declare, theirs first

	size      int   // of this node
	instances names // with which it is in conflict
}

// With reports whether the instance conflicts with this node: it shares its name with this node or another
// instance, or declares a different size or policy.
func (c *Conflicts) With(instanceID string) bool { return c.instances[instanceID] }

// findConflicts returns the conflicts of a node that counts size nodes.
func findConflicts(s *State, size int) Conflicts {
	c := Conflicts{size: size, instances: make(names)}
	seen := []Member{{NodeName: s.NodeName, InstanceID: s.InstanceID}}
	fresh := make([]*Peer, 0, len(s.Peers))
	for i := range s.Peers {
		if p := &s.Peers[i]; p.Status.Fresh() && p.Status != StatusSelf {
			fresh = append(fresh, p)
			seen = append(seen, Member{NodeName: p.NodeName, InstanceID: p.InstanceID})
		}
	}
	users := c.addNames(seen)
	for _, p := range fresh {
		// Most lists name the same processes as this node's own and need no second look.
		if slices.ContainsFunc(p.members(), func(m Member) bool { return users[m.NodeName] != m.InstanceID }) {
			c.addNames(p.members())
		}
	}
	delete(c.instances, s.InstanceID)

	for _, p := range fresh {
		if p.Status != StatusAgreed {
			continue
		}
		if p.otherSize(size) {
			c.Sizes = append(c.Sizes, p.DeclaredSize)
			c.instances[p.InstanceID] = true
		}
		for _, text := range p.otherPolicies(s) {
			c.Policies = append(c.Policies, text)
			c.instances[p.InstanceID] = true
		}
	}
	c.Names, c.Sizes, c.Policies = sortedSet(c.Names), sortedSet(c.Sizes), sortedSet(c.Policies)
	return c
}

// addNames adds the names that two processes in a members list use. Both answered
// the node that made the list, so they run at the same time. Two lists are not compared:
// after a restart, one may still have the old process. It returns one instance per name.
func (c *Conflicts) addNames(members []Member) (users map[string]string) {
	users = make(map[string]string, len(members))
	for _, m := range members {
		if m.NodeName == "" || m.InstanceID == "" {
			continue
		}
		other, used := users[m.NodeName]
		if !used {
			users[m.NodeName] = m.InstanceID
		} else if other != m.InstanceID {
			c.Names = append(c.Names, m.NodeName)
			c.instances[other], c.instances[m.InstanceID] = true, true
		}
	}
	return users
}

// otherSize reports whether the peer declares a different size. Such nodes must not count for each other:
// two majorities of different sizes can be disjoint.
func (p *Peer) otherSize(size int) bool { return p.DeclaredSize != 0 && p.DeclaredSize != size }

// otherPolicies lists the settings in which the peer differs, its value first. The format is part of
// the API.
func (p *Peer) otherPolicies(s *State) []string {
	var out []string
	if p.DeclaredPolicy != "" && p.DeclaredPolicy != s.distribution() {
		out = append(out, fmt.Sprintf("distribution '%s' != '%s'", p.DeclaredPolicy, s.distribution()))
	}
	if e := p.DeclaredElectLeader; e != nil && *e != s.ElectLeader {
		out = append(out, fmt.Sprintf("electLeader %s != %s", formatBool[*e], formatBool[s.ElectLeader]))
	}
	return out
}

var formatBool = map[bool]string{true: "True", false: "False"}

// String says in words what pauses Leader jobs; "" without a conflict.
func (c *Conflicts) String() string {
	var parts []string
	if len(c.Names) > 0 {
		parts = append(parts, "more than one process uses the node name "+joinFirst(c.Names))
	}
	if len(c.Sizes) > 0 {
		parts = append(parts, fmt.Sprintf("this node counts %d nodes, peers count %s", c.size, joinFirst(c.Sizes)))
	}
	if len(c.Policies) > 0 {
		parts = append(parts, "peers use different election settings: "+joinFirst(c.Policies))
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

// twins returns the instances that run PreferLeader jobs before this one: fresh
// rows with this node's name and a lower instance id.
func (s *State) twins() (twins []twin) {
	for i := range s.Peers {
		p := &s.Peers[i]
		if p.NodeName != s.NodeName || p.Status == StatusSelf || !p.Status.Fresh() || p.Stopping ||
			p.InstanceID == "" || p.InstanceID >= s.InstanceID {
			continue
		}
		twins = append(twins, twin{p.InstanceID, normalize(slices.Concat([]string{s.NodeName}, p.MutualAgreeing))})
	}
	return twins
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
