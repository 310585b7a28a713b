package apply

import (
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
)

// How long the old and the new job set are treated as equal: after a check that no commit follows, and after a commit.
const (
	windowAfterCheck  = time.Minute
	windowAfterCommit = 10 * time.Second
)

// window is the time in which the nodes switch from one job set to another.
//
// The nodes cannot switch at the same instant, and the election treats nodes with different job sets as drifted. The
// election would move the jobs between them, and each node without a quorum would run PreferLeader jobs by itself. So
// within the window the election does not see the difference: each job keeps its owner, which reloads like a single
// agent.
type window struct {
	mu    sync.Mutex
	sets  []election.JobSet
	until time.Time
	// before is the last view with a quorum before the window, or nil. It shows the job sets of indirect workers, which
	// are unknown while the voters disagree with those workers.
	before *election.View

	real, joined *election.View // the last argument and result of View in the window
}

// open adds job sets to the window, or begins a new window if the previous window has ended.
func (w *window) open(now time.Time, sets ...election.JobSet) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if now.After(w.until) {
		w.sets = nil
	}
	w.sets = lists.Distinct(append(sets, w.sets...))
	w.until = now.Add(windowAfterCheck)
	w.real = nil
}

// close ends the window soon, so that a node that cannot switch counts as drifted.
func (w *window) close(now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if end := now.Add(windowAfterCommit); end.Before(w.until) {
		w.until = end
	}
}

// View returns the view by which the jobs are assigned to the nodes. Except during a switch, the result is v.
func (n *Node) View(v *election.View) *election.View { return n.window.view(time.Now(), v) }

func (w *window) view(now time.Time, v *election.View) *election.View {
	w.mu.Lock()
	defer w.mu.Unlock()
	if now.After(w.until) {
		if v != nil && v.Quorate() {
			w.before = v
		}
		return v
	}
	if v == nil || !slices.ContainsFunc(w.sets, election.JobSet{ID: v.JobSetID()}.Matches) {
		return v
	}
	if v != w.real {
		w.real = v
		w.joined = joined(v, w.before, w.sets)
	}
	return w.joined
}

// joined returns a copy of v in which all nodes whose job set is in sets agree with each other. An indirect worker also
// counts if it had such a job set in the earlier view, which may be nil. Otherwise each confined worker would find no other worker
// with its jobs during the switch, and all of them would try to take over at once.
func joined(v, earlier *election.View, sets []election.JobSet) *election.View {
	s := v.State()
	s.Peers = slices.Clone(s.Peers)
	alike := map[string]bool{s.InstanceID: true}
	if earlier != nil {
		for _, p := range earlier.Peers() {
			if p.Indirect && slices.ContainsFunc(sets, p.JobSet().Matches) {
				alike[p.InstanceID] = true
			}
		}
	}
	for i := range s.Peers {
		p := &s.Peers[i]
		differs := p.Status == election.StatusSyncing || p.Status == election.StatusDrifted
		if (differs || p.Status == election.StatusAgreed) && slices.ContainsFunc(sets, p.JobSet().Matches) {
			p.Status, p.JobSetID = election.StatusAgreed, s.JobSetID
		}
		if p.Status == election.StatusAgreed {
			alike[p.InstanceID] = true
		}
	}
	for i := range s.Peers {
		p := &s.Peers[i]
		if p.Status != election.StatusAgreed {
			continue
		}
		p.Members = slices.Clone(p.Members)
		p.MutualAgreeing = slices.Clone(p.MutualAgreeing)
		for k := range p.Members {
			if m := &p.Members[k]; alike[m.InstanceID] && m.InstanceID != p.InstanceID {
				m.Agreed = true
				if !v.IsWorker(m.NodeName) {
					p.MutualAgreeing = append(p.MutualAgreeing, m.NodeName)
				}
			}
		}
		slices.Sort(p.MutualAgreeing)
		p.MutualAgreeing = slices.Compact(p.MutualAgreeing)
	}
	s.Peers = withNewIndirectRows(s.Peers)
	return election.NewView(s)
}

// withNewIndirectRows derives the rows of the indirect workers from the reports of the voters again.
func withNewIndirectRows(peers []election.Peer) []election.Peer {
	var indirect []election.IndirectWorker
	for _, p := range peers {
		if p.Indirect {
			indirect = append(indirect, election.IndirectWorker{Name: p.NodeName, Tags: p.Tags, Confined: p.Confined})
		}
	}
	direct := slices.DeleteFunc(peers, func(p election.Peer) bool { return p.Indirect })
	return append(direct, election.IndirectPeers(indirect, direct)...)
}
