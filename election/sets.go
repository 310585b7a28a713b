package election

import (
	"cmp"
	"maps"
	"slices"
)

// maxReported limits the entries taken from one peer's list, independently of the decoder, because even a
// member may misbehave.
const maxReported = 4096

// holdRounds is the maximum number of scheduled rounds that a newly started node waits for its peers to notice
// it.
const holdRounds = 3

// names is a set of node names or instance IDs.
type names map[string]bool

func setOf(list []string) names {
	set := make(names, len(list))
	for _, name := range list {
		set[name] = true
	}
	return set
}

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
		inOrder := i == 0 || list[i-1] < name
		if name == "" || !inOrder {
			named := slices.DeleteFunc(slices.Clone(list), func(name string) bool { return name == "" })
			return sortedSet(named)
		}
	}
	return list // the usual case needs no copy
}

// minus returns the names of a that are not in b. Both lists must be sorted, and the first must not contain
// duplicates. It avoids a map for speed, because every new view calls it for every peer.
func minus(a, b []string) (rest []string) {
	for len(a) > 0 {
		switch {
		case len(b) > 0 && a[0] == b[0]:
			a = a[1:]
			b = b[1:]
		case len(b) > 0 && a[0] > b[0]:
			b = b[1:]
		default:
			rest = append(rest, a[0])
			a = a[1:]
		}
	}
	return rest
}

// members returns the peer's member list, truncated to maxReported entries.
func (p *Peer) members() []Member { return p.Members[:min(len(p.Members), maxReported)] }

// freshMembers returns the peer's members, or none if the peer did not answer in the latest exchange.
func (p *Peer) freshMembers() []Member {
	if !p.Status.Fresh() {
		return nil
	}
	return p.members()
}

// mentions reports whether the peer lists the instance, and whether it marks the instance as agreed.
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

	size = max(configured-self-repeats, 1)
	// A wrong address must not lower the majority that a claim needs.
	claimSize = max(configured-self+misresolved, 1)
	return size, claimSize
}

// Quorum returns the strict majority of n nodes.
func Quorum(n int) int { return n/2 + 1 }

// mutualPeers returns one row for each process for which isMutual is true.
func (s *State) mutualPeers(size int) (rows []*Peer) {
	seen := make(names)
	for i := range s.Peers {
		p := &s.Peers[i]
		if seen[p.InstanceID] || !s.isMutual(p, size) {
			continue
		}
		if p.InstanceID != "" {
			seen[p.InstanceID] = true
		}
		rows = append(rows, p)
	}
	return rows
}

// isMutual reports whether this node and a peer agree with each other on the jobs, the cluster size and the
// election settings.
func (s *State) isMutual(p *Peer, size int) bool {
	hasOwnName := p.NodeName != "" && p.NodeName != s.NodeName
	if p.Status != StatusAgreed || !hasOwnName {
		return false
	}
	if p.otherSize(size) || len(p.otherPolicies(s)) > 0 {
		return false
	}
	if p.Members == nil {
		return true // The peer has sent no member list, so assume that it agrees.
	}
	_, agreed := p.mentions(s.InstanceID)
	return agreed
}

// stoppingNames returns the names of the nodes known to be stopping. A name stays electable if another process with
// that name is not stopping.
func (s *State) stoppingNames() names {
	stopping := make(names)
	instances := s.stoppingInstances()
	if len(instances) == 0 {
		return stopping
	}

	active := make(names)
	classify := func(name, instanceID string, alive bool) {
		switch {
		case instances[instanceID]:
			stopping[name] = true
		case alive:
			active[name] = true
		}
	}
	for i := range s.Peers {
		p := &s.Peers[i]
		classify(p.NodeName, p.InstanceID, p.Status.Fresh())
		for _, m := range p.freshMembers() {
			classify(m.NodeName, m.InstanceID, m.Agreed)
		}
	}

	for name := range active {
		delete(stopping, name)
	}
	return stopping
}

// stoppingInstances returns the instance IDs of the processes known to be stopping.
func (s *State) stoppingInstances() names {
	stopping := make(names)
	observed := make(names)
	for i := range s.Peers {
		p := &s.Peers[i]
		if p.Status.Fresh() {
			observed[p.InstanceID] = true
		}
		if p.Stopping && (p.Status.Fresh() || !s.resumed(p)) {
			stopping[p.InstanceID] = true
		}
	}

	// A peer's report may be outdated, so it counts only for processes that this node does not observe.
	for i := range s.Peers {
		for _, m := range s.Peers[i].freshMembers() {
			if m.Stopping && !observed[m.InstanceID] {
				stopping[m.InstanceID] = true
			}
		}
	}
	return stopping
}

// resumed reports whether an unreachable peer is no longer stopping, according to a more recent report from
// another peer.
func (s *State) resumed(lost *Peer) bool {
	active := func(m Member) bool { return m.InstanceID == lost.InstanceID && !m.Stopping }
	for i := range s.Peers {
		p := &s.Peers[i]
		if p.LastSeen.After(lost.LastSeen) && slices.ContainsFunc(p.freshMembers(), active) {
			return true
		}
	}
	return false
}

// computeSets finds the nodes that can be elected. The package comment defines the terms.
func (v *View) computeSets(mutual []*Peer, stopping names) {
	maps.Copy(stopping, v.workers) // A peer may not know yet that a node has lost its vote.
	for _, p := range mutual {
		v.mutual = append(v.mutual, p.NodeName)
	}
	slices.Sort(v.mutual)
	inReach := append([]string{v.state.NodeName}, v.mutual...)
	slices.Sort(inReach)

	v.findBridges(mutual, inReach, stopping)
	v.findEligible(mutual)
	v.findUnconfirmed(mutual, inReach, stopping)
	v.findElectorates(mutual)
}

// findBridges finds the nodes that this node cannot reach but that a mutual peer agrees with. Such a node is a
// bridge if enough peers agree with it to give it a quorum.
func (v *View) findBridges(mutual []*Peer, inReach []string, stopping names) {
	// Two processes with the same name count as one witness, because they could be the same node before and
	// after a restart.
	witnesses := make(map[string]names)
	for _, p := range mutual {
		for _, name := range minus(normalize(p.MutualAgreeing), inReach) {
			if stopping[name] {
				continue
			}
			if witnesses[name] == nil {
				witnesses[name] = make(names)
			}
			witnesses[name][p.NodeName] = true
		}
	}

	v.availableContenders = slices.Sorted(maps.Keys(witnesses))
	for _, name := range v.availableContenders {
		if v.hasQuorumWith(len(witnesses[name])) {
			v.bridges = append(v.bridges, name)
		}
	}
}

// hasQuorumWith reports whether a node has a quorum if the given number of peers agree with it.
func (v *View) hasQuorumWith(peers int) bool { return peers+1 >= v.quorum }

// findEligible finds the peers that this node considers electable: mutual peers that have a quorum, and
// bridges.
func (v *View) findEligible(mutual []*Peer) {
	for _, p := range mutual {
		if p.Stopping {
			continue
		}
		if v.hasQuorumWith(len(normalize(p.MutualAgreeing))) {
			v.eligible = append(v.eligible, p.NodeName)
		} else {
			v.unconfirmedMutual = true
		}
	}
	v.eligible = append(v.eligible, v.bridges...)
	slices.Sort(v.eligible)
}

// findUnconfirmed finds the unreachable nodes that a mutual peer considers eligible but this node does not.
func (v *View) findUnconfirmed(mutual []*Peer, inReach []string, stopping names) {
	vouched := make(names)
	for _, p := range mutual {
		for _, name := range minus(normalize(p.QuorateVouched), inReach) {
			if !stopping[name] {
				vouched[name] = true
			}
		}
	}
	v.unconfirmed = minus(vouched.sorted(), v.eligible)
}

// findElectorates computes the possible owners of Leader jobs (electorate) and of PreferLeader jobs
// (availableElectorate).
func (v *View) findElectorates(mutual []*Peer) {
	var self []string
	if !v.state.Stopping && !v.state.Worker {
		self = []string{v.state.NodeName}
	}

	// If two nodes each have a majority, they share a peer, which reports both as eligible. The node with the
	// higher name therefore learns of the other node and does not become a second leader.
	v.electorate = sortedSet(slices.Concat(self, v.eligible, v.unconfirmed))

	available := slices.Concat(self, v.availableContenders)
	for _, p := range mutual {
		if !p.Stopping {
			available = append(available, p.NodeName)
		}
	}
	v.availableElectorate = sortedSet(available)
}

// converged reports whether the wait after startup is over: every peer has been contacted once, and the peers
// have noticed this process or have had enough time to do so.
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

// converging reports whether the set of electable nodes may still change because this node has just started.
// This is the case until the view has settled, and for up to holdRounds while a mutual peer has not reported a
// quorum.
func (v *View) converging() bool {
	if v.state.Lease != nil {
		return false
	}
	awaitsQuorumReport := v.state.Rounds < holdRounds && v.unconfirmedMutual
	return !v.settled || awaitsQuorumReport
}

// Report returns the state that this node sends to its peers. Members lists this node first, and then every
// named peer that answered in the latest exchange. The ranReboot argument lists the @reboot jobs known to have
// run under the view's job-set ID. The caller adds RebootHolders.
func (v *View) Report(ranReboot []string) Report {
	s := &v.state
	elect := s.ElectLeader
	// Without a quorum a drained node starts nothing, and its peers may not know that it is drained.
	drainedWithoutQuorum := v.Drained(s.NodeName) && !v.Quorate()
	stopping := s.Stopping || drainedWithoutQuorum

	members := make([]Member, 1, len(s.Peers)+1)
	members[0] = Member{
		NodeName: s.NodeName, InstanceID: s.InstanceID, Agreed: true, Stopping: stopping,
		Impaired: s.Impaired, Slow: s.Slow && !s.Impaired,
		Tags: s.Tags, Holder: s.Holder, NoSharedJobs: s.Worker && s.NoSharedJobs, Readiness: s.Readiness,
	}
	for i := range s.Peers {
		p := &s.Peers[i]
		if p.Status == StatusSelf || !p.Status.Fresh() || p.NodeName == "" || p.Indirect {
			continue
		}
		members = append(members, Member{
			NodeName: p.NodeName, InstanceID: p.InstanceID, Agreed: p.Status == StatusAgreed,
			Stopping: p.Stopping, Impaired: p.Impaired, Slow: p.Slow,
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
