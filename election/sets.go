package election

import (
	"cmp"
	"maps"
	"slices"
)

// maxReported limits the entries taken from one peer's list, independently of the decoder, because even a
// member may misbehave.
const maxReported = 4096

// holdRounds is the number of scheduled rounds within which peers must have noticed a
// fresh manager; its view is held until then.
const holdRounds = 3

// names is a set of node names or instance IDs.
type names map[string]bool

func (n names) sorted() []string { return slices.Sorted(maps.Keys(n)) }

// sortedSet sorts a list and removes its duplicates, in place.
func sortedSet[T cmp.Ordered](list []T) []T {
	slices.Sort(list)
	return slices.Compact(list)
}

// normalize returns the usable part of a peer's list, sorted: each name once, no empty ones.
func normalize(list []string) []string {
	list = list[:min(len(list), maxReported)]
	for i, name := range list {
		if name == "" || i > 0 && list[i-1] >= name {
			return sortedSet(slices.DeleteFunc(slices.Clone(list), func(name string) bool { return name == "" }))
		}
	}
	return list // the usual case needs no copy
}

// minus returns the names of a that are not in b. Both are sorted, and a has no name twice. Each view
// does this for the lists of all peers, so it uses no map.
func minus(a, b []string) (rest []string) {
	for len(a) > 0 {
		switch {
		case len(b) > 0 && a[0] == b[0]:
			a, b = a[1:], b[1:]
		case len(b) > 0 && a[0] > b[0]:
			b = b[1:]
		default:
			a, rest = a[1:], append(rest, a[0])
		}
	}
	return rest
}

// members returns the part of a peer's members list that counts.
func (p *Peer) members() []Member { return p.Members[:min(len(p.Members), maxReported)] }

// mentions reports whether the peer lists the instance, and whether as agreed.
func (p *Peer) mentions(instanceID string) (mentioned, agreed bool) {
	for _, m := range p.members() {
		if m.InstanceID == instanceID {
			mentioned = true
			if m.Agreed {
				return true, true
			}
		}
	}
	return mentioned, false
}

// sizes returns View.Size and View.ClaimSize.
func (s *State) sizes() (size, claimSize int) {
	configured := s.ConfiguredSize
	if configured <= 0 {
		configured = len(s.Peers) + 1
	}
	var self, repeats, misresolved int
	seen := make(names, len(s.Peers))
	for i := range s.Peers {
		p := &s.Peers[i]
		switch {
		case p.Status == StatusSelf:
			self++
			if p.Other {
				misresolved++
			}
		case p.InstanceID == "":
		case seen[p.InstanceID]:
			repeats++
		default:
			seen[p.InstanceID] = true
		}
	}
	return max(configured-self-repeats, 1), max(configured-self+misresolved, 1)
}

// Quorum returns the strict majority of n nodes.
func Quorum(n int) int { return n/2 + 1 }

// mutualPeers returns the mutual peers of a node that counts size nodes, one row per instance.
func (s *State) mutualPeers(size int) (rows []*Peer) {
	seen := make(names)
	for i := range s.Peers {
		p := &s.Peers[i]
		if p.Status != StatusAgreed || p.NodeName == "" || p.NodeName == s.NodeName ||
			seen[p.InstanceID] || p.otherSize(size) || len(p.otherPolicies(s)) > 0 {
			continue
		}
		if p.Members != nil {
			if _, agreed := p.mentions(s.InstanceID); !agreed {
				continue
			}
		}
		if p.InstanceID != "" {
			seen[p.InstanceID] = true
		}
		rows = append(rows, p)
	}
	return rows
}

// stoppingNames returns the names of the nodes known to be stopping. Direct observations take precedence
// over reports from others. A name stays electable if another process with that name is not stopping.
func (s *State) stoppingNames() names {
	met, stopping := make(names), make(names) // instance ids
	for i := range s.Peers {
		p := &s.Peers[i]
		if p.Status.Fresh() {
			met[p.InstanceID] = true
		}
		if p.Stopping && (p.Status.Fresh() || !s.resumed(p)) {
			stopping[p.InstanceID] = true
		}
	}
	for i := range s.Peers {
		if p := &s.Peers[i]; p.Status.Fresh() {
			for _, m := range p.members() {
				if m.Stopping && !met[m.InstanceID] {
					stopping[m.InstanceID] = true
				}
			}
		}
	}
	set := make(names)
	if len(stopping) == 0 {
		return set
	}
	active := make(names)
	note := func(name, instanceID string, alive bool) {
		switch {
		case stopping[instanceID]:
			set[name] = true
		case alive:
			active[name] = true
		}
	}
	for i := range s.Peers {
		p := &s.Peers[i]
		note(p.NodeName, p.InstanceID, p.Status.Fresh())
		if p.Status.Fresh() {
			for _, m := range p.members() {
				note(m.NodeName, m.InstanceID, m.Agreed)
			}
		}
	}
	for name := range active {
		delete(set, name)
	}
	return set
}

// resumed reports whether another peer has since seen that a peer out of reach no longer hands over.
func (s *State) resumed(lost *Peer) bool {
	active := func(m Member) bool { return m.InstanceID == lost.InstanceID && !m.Stopping }
	for i := range s.Peers {
		if p := &s.Peers[i]; p.Status.Fresh() && p.LastSeen.After(lost.LastSeen) && slices.ContainsFunc(p.members(), active) {
			return true
		}
	}
	return false
}

// computeSets finds the nodes that can be elected. The package comment defines the terms.
func (v *View) computeSets(mutual []*Peer, stopping names) {
	me := v.state.NodeName
	maps.Copy(stopping, v.workers) // A peer may not know yet that a node has lost its vote.
	for _, p := range mutual {
		v.mutual = append(v.mutual, p.NodeName)
	}
	slices.Sort(v.mutual)
	known := append([]string{me}, v.mutual...)
	slices.Sort(known)

	// Two instances of one name are one witness: their reports could come from one node before and after
	// a restart.
	witnesses := make(map[string]names) // per name that is not known
	available := make(names)
	confirmed := make(names) // eligible, as a set
	for _, p := range mutual {
		agreeing := normalize(p.MutualAgreeing)
		switch {
		case p.Stopping:
		case len(agreeing) >= v.quorum-1:
			v.eligible = append(v.eligible, p.NodeName)
			confirmed[p.NodeName] = true
		default:
			v.unconfirmedMutual = true
		}
		for _, name := range minus(agreeing, known) {
			if stopping[name] {
				continue
			}
			available[name] = true
			if witnesses[name] == nil {
				witnesses[name] = make(names)
			}
			witnesses[name][p.NodeName] = true
		}
	}
	v.availableContenders = available.sorted()
	for _, name := range v.availableContenders {
		if len(witnesses[name])+1 >= v.quorum {
			v.bridges = append(v.bridges, name)
			confirmed[name] = true
		}
	}
	unconfirmed := make(names)
	for _, p := range mutual {
		for _, name := range minus(normalize(p.QuorateVouched), known) {
			if !confirmed[name] && !stopping[name] {
				unconfirmed[name] = true
			}
		}
	}

	v.eligible = append(v.eligible, v.bridges...)
	slices.Sort(v.eligible)
	v.unconfirmed = unconfirmed.sorted()

	if !v.state.Stopping && !v.state.Worker {
		confirmed[me] = true
		available[me] = true
	}
	for _, p := range mutual {
		if !p.Stopping {
			available[p.NodeName] = true
		}
	}
	v.availableElectorate = available.sorted()
	// Two nodes with a majority each have a common peer, which vouches for both. So the one
	// with the higher name always knows of the other and does not lead as well.
	maps.Copy(unconfirmed, confirmed)
	v.electorate = unconfirmed.sorted()
}

// converged reports that no hold applies: every peer was contacted once, and the
// peers have noticed this incarnation or had time enough to.
func (s *State) converged() bool {
	for i := range s.Peers {
		p := &s.Peers[i]
		if p.Status == StatusUnknown {
			return false
		}
		if s.Rounds < holdRounds && p.Status == StatusAgreed && p.Members != nil {
			if mentioned, _ := p.mentions(s.InstanceID); !mentioned {
				return false
			}
		}
	}
	return true
}

// converging reports that the electorate may still be about to change because the manager is fresh: a
// hold applies, or a mutual peer has yet to report that it sees a quorum, which it will within the
// rounds of a hold if it does at all.
func (v *View) converging() bool {
	if v.state.Lease != nil {
		return false
	}
	return !v.settled || v.state.Rounds < holdRounds && v.unconfirmedMutual
}

// Report returns the state that this node sends to its peers. Members has this node first, then every
// named peer that answered in the latest exchange. ranReboot lists the @reboot jobs known to have run
// under the view's job-set id; the caller adds RebootHolders.
func (v *View) Report(ranReboot []string) Report {
	s := &v.state
	elect := s.ElectLeader
	// Without a quorum a drained node starts nothing, and its peers may not know that it is drained.
	stopping := s.Stopping || v.Drained(s.NodeName) && !v.Quorate()
	members := make([]Member, 1, len(s.Peers)+1)
	members[0] = Member{
		NodeName: s.NodeName, InstanceID: s.InstanceID, Agreed: true, Stopping: stopping, Impaired: s.Impaired,
		Tags: s.Tags, Holder: s.Holder, NoSharedJobs: s.Worker && s.NoSharedJobs, Readiness: s.Readiness,
	}
	for i := range s.Peers {
		p := &s.Peers[i]
		if p.Status == StatusSelf || !p.Status.Fresh() || p.NodeName == "" {
			continue
		}
		members = append(members, Member{
			NodeName: p.NodeName, InstanceID: p.InstanceID, Agreed: p.Status == StatusAgreed, Stopping: p.Stopping, Impaired: p.Impaired,
			Tags: p.Tags, Holder: p.Holder, NoSharedJobs: p.NoSharedJobs, Readiness: p.Readiness,
		})
	}
	return Report{
		NodeName:       s.NodeName,
		InstanceID:     s.InstanceID,
		JobSetID:       s.JobSetID,
		Size:           v.size,
		Policy:         v.Distribution(),
		ElectLeader:    &elect,
		Members:        members,
		MutualAgreeing: v.mutual,
		QuorateVouched: v.eligible,
		RanRebootJobs:  ranReboot,
		Stopping:       stopping,
		Lacks:          s.Lacks,
	}
}
