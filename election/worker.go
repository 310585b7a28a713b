package election

import (
	"maps"
	"slices"
)

// Worker reports whether this node is a worker; see State.Worker.
func (v *View) Worker() bool { return v.state.Worker }

// Voters returns the Peers that are not workers.
func (v *View) Voters() []Peer { return v.voters }

// IsWorker reports whether a node, which may be this one, is a worker.
func (v *View) IsWorker(node string) bool { return v.workers[node] }

// Agreeing counts the voters in mutual agreement with this node, including this node if it is a voter.
func (v *View) Agreeing() int { return v.ownVotes() + len(v.mutual) }

// VotersNeeded returns how many other voters this node needs for a quorum.
func (v *View) VotersNeeded() int { return v.quorum - v.ownVotes() }

func (v *View) ownVotes() int {
	if v.state.Worker {
		return 0
	}
	return 1
}

// withoutWorkers returns a copy of the state whose peers are all voters, and the names of the workers.
func (s State) withoutWorkers() (State, names) {
	workers := make(names, len(s.Peers))
	if s.Worker {
		workers[s.NodeName] = true
	}
	for i := range s.Peers {
		if s.Peers[i].Worker {
			workers[s.Peers[i].NodeName] = true
		}
	}
	if len(workers) == 0 {
		return s, workers
	}
	var voters []Peer
	for i := range s.Peers {
		if !s.Peers[i].Worker {
			voters = append(voters, s.Peers[i])
		}
	}
	s.Peers = voters
	return s, workers
}

// findWorkers computes which workers can own a job, given the voters in mutual agreement with this node.
func (v *View) findWorkers(mutual []*Peer) {
	if len(v.workers) == 0 {
		return
	}
	s := &v.state
	// votes holds, for each worker that is available, the number of voters that agree with it.
	votes := v.workersSeenBy(mutual)
	for i := range s.Peers {
		p := &s.Peers[i]
		if !p.Worker || !p.Status.Fresh() {
			continue
		}
		delete(votes, p.NodeName) // The worker's own report takes precedence.
		_, agrees := p.mentions(s.InstanceID)
		connected := agrees || len(p.MutualAgreeing) > 0
		sameJobs := p.Status == StatusAgreed && !p.NoSharedJobs && len(p.otherPolicies(s)) == 0
		if connected && sameJobs && !p.Stopping {
			votes[p.NodeName] = len(p.MutualAgreeing)
		}
	}
	delete(votes, s.NodeName)
	if s.Worker && !s.Stopping {
		votes[s.NodeName] = len(mutual)
	}
	v.availableWorkers = slices.Sorted(maps.Keys(votes))
	for _, name := range v.availableWorkers {
		if votes[name] >= v.quorum {
			v.eligibleWorkers = append(v.eligibleWorkers, name)
		}
	}
}

// workersSeenBy counts for each worker how many of the given voters report that it can run their jobs.
func (v *View) workersSeenBy(voters []*Peer) map[string]int {
	seen := make(map[string]int, len(v.workers))
	for _, p := range voters {
		for _, m := range p.members() {
			if v.workers[m.NodeName] && m.Agreed && !m.Stopping && !m.NoSharedJobs {
				seen[m.NodeName]++
			}
		}
	}
	return seen
}

// differsFromVoters reports whether this node is a worker that lacks a quorum, and reaches a voter with
// different jobs.
func (v *View) differsFromVoters() bool {
	differs := func(p Peer) bool { return p.Status == StatusSyncing || p.Status == StatusDrifted }
	return v.state.Worker && !v.Quorate() && slices.ContainsFunc(v.voters, differs)
}

// refuseAsWorker checks the restrictions that apply only to workers. If they prevent this node from running
// the job, it returns the refusal and true.
func (v *View) refuseAsWorker(owner string) (d Decision, refused bool) {
	switch {
	case !v.state.Worker:
		return d, false
	case !v.Selects(v.selector, v.state.NodeName, v.state.Tags):
		d = Decision{Code: CodeNoVote, Owner: owner, Reason: workerReason}
		if owner != "" {
			d.Reason += "; " + owner + " runs this one" + v.unreadyText()
		}
		return d, true
	case v.differsFromVoters():
		return Decision{Code: CodeNoQuorum, Reason: "the jobs of this worker differ from those of the voters"}, true
	}
	return d, false
}

const workerReason = "this node has no vote, and runs only the jobs whose nodes name it"
