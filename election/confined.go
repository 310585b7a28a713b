package election

import "slices"

// Confined reports whether this node is a confined worker; see State.Confined.
func (v *View) Confined() bool { return v.state.Confined }

// IsConfined reports whether a node, which may be this one, is a confined worker.
func (v *View) IsConfined(node string) bool { return v.confined[node] }

// HasConfined reports whether any node in the view is a confined worker.
func (v *View) HasConfined() bool { return len(v.confined) > 0 }

// TagsOf returns the tags of a reachable node.
func (v *View) TagsOf(node string) []string { return v.tags[node] }

func (s *State) confinedNames() names {
	confined := make(names, len(s.Peers))
	if s.Confined {
		confined[s.NodeName] = true
	}
	for i := range s.Peers {
		if s.Peers[i].Confined {
			confined[s.Peers[i].NodeName] = true
		}
	}
	return confined
}

// MatchesConfined is Matches for a confined worker. A confined worker may have chosen its own name, so a
// selector can exclude it by name but can select it only by tag.
func (s Selector) MatchesConfined(name string, tags []string) bool {
	return s.Matches(name, tags) && s.Matches(noName, tags)
}

// NamesConfined is Names for a confined worker.
func (s Selector) NamesConfined(name string, tags []string) bool {
	return s.Matches(name, tags) && s.Names(noName, tags)
}

// noName is a node name that never occurs in a Selector, whose terms must be printable.
const noName = "\x00"

// Admitting returns a view in which a confined worker can own a job only if admits returns true for that
// worker. A nil view is returned unchanged.
func (v *View) Admitting(admits func(name string, tags []string) bool) *View {
	if v == nil || len(v.confined) == 0 {
		return v
	}
	refused := func(name string) bool { return v.confined[name] && !admits(name, v.tags[name]) }
	narrowed := *v
	narrowed.availableWorkers = slices.DeleteFunc(slices.Clone(v.availableWorkers), refused)
	narrowed.eligibleWorkers = slices.DeleteFunc(slices.Clone(v.eligibleWorkers), refused)
	return &narrowed
}

// IndirectWorker is a worker that this node knows only from the reports of voters, because either that worker or this
// node is confined. A confined worker is a worker that the other nodes do not trust, and it connects only to voters.
type IndirectWorker struct {
	Name     string   `json:"name"`
	Tags     []string `json:"tags,omitempty"`
	Confined bool     `json:"confined,omitempty"`
}

// ConfinedHost returns Peer.Host for a confined worker, which has no address.
func ConfinedHost(name string) string { return name + " (confined)" }

// IndirectPeers returns a row for each indirect worker, built from the reports of the given peers that are
// voters.
func IndirectPeers(workers []IndirectWorker, peers []Peer) []Peer {
	if len(workers) == 0 {
		return nil
	}
	rows := make([]Peer, len(workers))
	byName := make(map[string]*Peer, len(workers))
	for i, w := range workers {
		rows[i] = Peer{
			Host: w.Name, NodeName: w.Name, Tags: w.Tags, Worker: true, Confined: w.Confined, Indirect: true,
			Status: StatusUnreachable, LastError: "no voter reports it",
		}
		if w.Confined {
			rows[i].Host = ConfinedHost(w.Name)
		}
		byName[w.Name] = &rows[i]
	}

	for i := range peers {
		voter := &peers[i]
		if voter.Worker {
			continue
		}
		for _, m := range voter.members() {
			if row := byName[m.NodeName]; row != nil {
				row.addTestimony(voter, m)
			}
		}
	}
	return rows
}

// addTestimony adds what one voter reports to the row of an indirect worker.
func (p *Peer) addTestimony(voter *Peer, m Member) {
	if !p.Status.Fresh() {
		p.Status = StatusSyncing
		p.LastError = ""
		p.LastSeen = voter.LastSeen
		p.InstanceID = m.InstanceID
		p.Holder = m.Holder
		p.Tags = m.Tags
		p.Impaired, p.Slow = m.Impaired, m.Slow
		p.NoSharedJobs = m.NoSharedJobs
		p.Readiness = m.Readiness
	}
	p.Stopping = p.Stopping || m.Stopping
	if !m.Agreed {
		return
	}

	p.MutualAgreeing = append(p.MutualAgreeing, voter.NodeName)
	if p.Status != StatusAgreed {
		p.Status = voter.Status // The worker has the same jobs as this voter.
		p.JobSetID = voter.JobSetID
		p.PortableID = voter.PortableID
	}
}
