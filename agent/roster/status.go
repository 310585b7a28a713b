package roster

import (
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/version"
)

// Status is the roster as one node sees it. It is the zero value with empty Options.
type Status struct {
	ID       string // "" if the node is not a member
	NoVote   string // why the node has no vote; "" if it has a vote or is a worker
	Members  []MemberStatus
	Troubles []string // the problems of this node, worded for an operator
}

// MemberStatus is one member.
type MemberStatus struct {
	Member
	JobSet  string // "" if it has not answered
	Version string // the member's program version; "" if unknown
	Note    string // why it has no vote, or that it is behind; "" if there is nothing to say
	Foreign bool   // an agent of a different cluster answers at the member's address
}

// LacksVote reports whether Status would set NoVote. It is much cheaper than Status in a large cluster.
func (n *Node) LacksVote() bool {
	s := n.state.Load()
	if !s.IsMember() {
		return s.seat().Barred != ""
	}
	return s.duplicateAddress != "" || s.own().isBetweenRoles()
}

// isBetweenRoles reports whether a member is waiting for its vote, or is giving it up.
func (m Member) isBetweenRoles() bool { return !m.Vote && !m.Worker || m.Leaving }

// Status returns the state of the members according to the latest exchanges.
func (n *Node) Status() (out Status) {
	s := n.state.Load()
	if !s.IsMember() {
		return Status{NoVote: s.seat().Barred}
	}
	out.ID = s.Roster.ID
	if s.duplicateAddress != "" {
		out.NoVote = s.duplicateText()
		return out
	}
	if s.unsaved != nil {
		out.Troubles = append(out.Troubles, "cannot store the member list: "+s.unsaved.Error())
	}
	if s.departing {
		out.Troubles = append(out.Troubles, departingText)
	}
	if err := checkAddress(s.Address); err != nil && !s.Confined {
		out.Troubles = append(out.Troubles, "cluster.advertise is not in effect: "+err.Error())
	} else if other := s.addressHolder(); other != nil {
		out.Troubles = append(out.Troubles, fmt.Sprintf("cluster.advertise is not in effect: %s is the address of the member %s", s.Address, other.Name))
	}
	results := make(map[Key]result, len(s.Roster.Members))
	var jobSet election.JobSet
	for _, m := range s.Roster.Members {
		r := n.contacts.get(m.Key)
		if time.Since(r.duplicateAt) < duplicateKept {
			out.Troubles = append(out.Troubles, fmt.Sprintf(
				"a duplicate of %s runs with a copy of its dataDir, and advertises %s: stop one of the two agents", m.Name, r.duplicate))
		}
		if m.Key == s.self {
			r = result{roster: s.Roster, jobSet: s.JobSet, asWorker: s.AsWorker}
		} else if m.isWorker() && s.IsWorker() {
			r = result{version: r.version} // The result is outdated; see leavesToVoters.
		}
		results[m.Key] = r
		isRespondingVoter := m.Vote && r.roster != nil
		if isRespondingVoter && (jobSet.ID == "" || m.Key == s.self) {
			jobSet = r.jobSet
		}
	}
	cluster := n.cfg.Cluster()
	store := cluster.Store
	if store.Version == 0 && !s.IsWorker() { // A node that has just got its vote has not heard from the store yet.
		store = s.Roster.Store
	}
	connected := lists.Set(cluster.Connected)
	out.Members = make([]MemberStatus, 0, len(s.Roster.Members))
	for _, m := range s.Roster.Members {
		r := results[m.Key]
		status := MemberStatus{Member: m, Note: s.note(m, r, jobSet), Version: r.version}
		status.Foreign = s.Roster.isForeignAgent(r.err)
		if m.Key == s.self {
			status.Version = version.Version
		}
		if connected[m.Name] && (m.Confined || s.Confined) { // These members exchange no roster when their jobs change.
			status.JobSet = cluster.JobSet(m.Name)
		} else if r.roster != nil {
			status.JobSet = s.JobSet.Translate(r.jobSet)
		}
		missingFromStore := store.Version > 0 && !slices.Contains(store.Nodes, m.Name)
		if m.Vote && status.Note == "" && missingFromStore {
			status.Note = "is getting its vote"
		}
		if m.Key == s.self && m.isBetweenRoles() {
			out.NoVote = "this node " + status.Note
		}
		out.Members = append(out.Members, status)
	}
	return out
}

// note explains the status of a member, or returns "" if there is nothing to explain. jobSet is that of the voters, and
// is zero if no voter responds.
func (s *state) note(m Member, r result, jobSet election.JobSet) string {
	switch {
	case m.Leaving && m.Worker:
		return "is giving up its vote, to become a worker"
	case m.Leaving:
		return "is giving up its vote, because a cluster with two voters is no more fault-tolerant than a cluster with one"
	case !m.hasAddress():
		return "has no known address, because another member now uses its old address: start the node with a new address, or remove it"
	case r.isBehind(s.Roster):
		return "is behind: it has an older member list"
	case m.Vote, m.Worker, r.err != nil:
		return ""
	case r.roster == nil:
		return "has not answered yet"
	case jobSet.ID == "":
		return "cannot reach any voter"
	case r.asWorker:
		return "gets no vote until it can load all jobs that a voter needs: run yacron2 reload on that node to see the errors"
	case !r.jobSet.Matches(jobSet):
		return "gets no vote until it has the jobs of the cluster"
	case r.ahead.Abs() > election.ClockSkew:
		return "gets no vote until its clock is synchronized"
	case len(s.Roster.voters()) == 1:
		return "waits without a vote until a third node has joined"
	}
	return "is about to get its vote"
}
