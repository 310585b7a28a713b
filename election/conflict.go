package election

import (
	"fmt"
	"slices"
	"strings"
)

// Conflicts lists the problems that pause Leader jobs: duplicate node names, and peers that declare a different cluster
// size or different election settings. Names, Sizes and Policies are sorted.
type Conflicts struct {
	Names    []string // node names that two or more processes use
	Sizes    []int    // differing cluster sizes declared by peers with the same jobs
	Policies []string // differing distribution and electLeader settings, the peer's value first

	size      int   // the cluster size according to this node
	instances names // the instances that conflict with this node
}

// With reports whether the instance conflicts with this node: it shares its name with this node or another
// instance, or declares a different size or policy.
func (c *Conflicts) With(instanceID string) bool { return c.instances[instanceID] }

// findConflicts returns this node's conflicts, given the cluster size that it has computed.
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
		// Most peers list the same processes as this node, so their lists need no further check.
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

// addNames records a conflict for each name that two processes in the same member list use. Both processes
// answered the node that made the list, so they are running at the same time. Different lists are not
// compared, because after a restart one list may still contain the old process. The result maps each name to
// one instance ID.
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

// otherSize reports whether the peer declares a different size. Such nodes must not count toward each other's
// quorum, because majorities of different cluster sizes need not overlap.
func (p *Peer) otherSize(size int) bool { return p.DeclaredSize != 0 && p.DeclaredSize != size }

// otherPolicies lists the settings in which the peer differs, with the peer's value first. The format is part
// of the API.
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

// String describes the conflicts that pause Leader jobs, or returns "" if there are none.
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

// twin is another process with this node's name and a lower instance ID. Its electorate lists the nodes from
// which it chooses owners.
type twin struct {
	instanceID string
	electorate []string
}

// twins returns the responding peers that have this node's name and a lower instance ID. They take precedence
// over this process for PreferLeader jobs.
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

// lowerTwin returns the instance ID of a twin that considers itself the owner of a PreferLeader job, or "".
func (v *View) lowerTwin(job string) string {
	for _, t := range v.twins {
		if v.choose(job, t.electorate) == v.state.NodeName {
			return t.instanceID
		}
	}
	return ""
}
