package notifier

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

func take(l *LostRuns, h *history.DB, view func() *election.View, runs ...*history.Run) []*history.Run {
	due, _ := l.Take(h, view, runs...)
	return due
}

// The holder of the lease never got the start of the run. Node b waits for its turn, and again after an outage.
func TestLossIsReportedByTheNextNodeInTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lease := election.Lease{Fresh: true, Holder: "a", Candidates: []election.Candidate{{NodeName: "a", Leads: true}, {NodeName: "b"}, {NodeName: "c"}}}
		view := func() *election.View { return election.NewView(election.State{NodeName: "b", Lease: &lease}) }
		var lost LostRuns
		h := history.NewMemory()
		early, again := lost.Take(h, view, &history.Run{ID: "1", Job: "j", Node: "c"})
		lease.Fresh = false
		<-time.After(again)
		early, lease.Fresh = append(early, take(&lost, h, view)...), true
		early = append(early, take(&lost, h, view)...)
		<-time.After(again)
		due := take(&lost, h, view)
		assert.Equal(t, lossTurn, again, "delay until the node's turn")
		assert.Empty(t, early, "reports before the node's turn")
		assert.Len(t, due, 1, "reports in the node's turn")
	})
}

// A node learns that another has lost its disk while all reconnect.
func TestLostRunWaitsForAMajority(t *testing.T) {
	peer := func(name string, status election.Status) election.Peer {
		return election.Peer{Host: name, NodeName: name, InstanceID: name, Status: status}
	}
	view := func(a election.Status, c election.Status) func() *election.View {
		return func() *election.View {
			return election.NewView(election.State{NodeName: "b", ConfiguredSize: 3, Peers: []election.Peer{peer("a", a), peer("c", c)}})
		}
	}
	for first, want := range map[election.Status]int{election.StatusUnreachable: 1, election.StatusAgreed: 0} {
		var lost LostRuns
		h := history.NewMemory()
		early := slices.Concat(take(&lost, h, func() *election.View { return nil }, &history.Run{ID: "1", Job: "j", Node: "c"}),
			take(&lost, h, view(election.StatusUnreachable, election.StatusUnreachable)), take(&lost, h, view(election.StatusUnknown, election.StatusAgreed)))
		settled := view(first, election.StatusAgreed)
		if due, again := take(&lost, h, settled), take(&lost, h, settled); len(due) != want || len(early)+len(again) > 0 {
			t.Errorf("a is %s: %d reports too early, %d in time, %d again", first, len(early), len(due), len(again))
		}
	}
}

// Node b leaves the report to the holder of the lease, and then gets the lease itself.
func TestNextHolderReportsALossUnlessItWasReported(t *testing.T) {
	view := func(me, holder string) func() *election.View {
		lease := election.Lease{Fresh: true, Leading: me == holder, Holder: holder, Candidates: []election.Candidate{{NodeName: holder, Leads: true}, {NodeName: "c"}}}
		return func() *election.View { return election.NewView(election.State{NodeName: me, Lease: &lease}) }
	}
	for _, reported := range []bool{false, true} {
		var a, b LostRuns
		h, run := history.NewMemory(), &history.Run{ID: "1", Job: "j", Node: "c"}
		reports := take(&b, h, view("b", "a"), run)
		if reported {
			reports = append(reports, take(&a, h, view("a", "a"), run)...)
		}
		if reports = slices.Concat(reports, take(&b, h, view("b", "b")), take(&b, h, view("b", "b"))); len(reports) != 1 {
			t.Errorf("a has reported it: %t; %d reports", reported, len(reports))
		}
	}
}

func TestOneNodeReportsALostRunWhoeverHoldsTheLease(t *testing.T) {
	nodes := []string{"a", "b", "c"}
	for _, holder := range append([]string{""}, nodes...) {
		for _, lost := range nodes {
			senders := slices.DeleteFunc(slices.Clone(nodes), func(me string) bool {
				lease := election.Lease{Fresh: true, Leading: me == holder, Holder: holder}
				for _, node := range nodes {
					if holder != "" {
						lease.Candidates = append(lease.Candidates, election.Candidate{NodeName: node, Leads: node == holder})
					}
					if node != me {
						lease.Others = append(lease.Others, election.Candidate{NodeName: node})
					}
				}
				return reportersBefore(election.NewView(election.State{NodeName: me, Lease: &lease}), lost) > 0
			})
			if len(senders) != 1 || senders[0] == lost {
				t.Errorf("%q holds the lease, and %s has lost a run: %v report it", holder, lost, senders)
			}
		}
	}
}

// Node a has crashed, so its last heartbeat still says that it runs.
func TestNobodyLeavesALostRunToACrashedNode(t *testing.T) {
	holder, crashed := election.Candidate{NodeName: "c", Leads: true}, election.Candidate{NodeName: "a"}
	for me, lease := range map[string]election.Lease{
		"c": {Leading: true, Candidates: []election.Candidate{holder}, Others: []election.Candidate{crashed}},
		"b": {Candidates: []election.Candidate{{NodeName: "b"}, holder}, Others: []election.Candidate{crashed, {NodeName: "c"}}},
	} {
		if reportersBefore(election.NewView(election.State{NodeName: me, Lease: &lease}), "c") > 0 {
			t.Errorf("%s does not report it", me)
		}
	}
}

// A worker has lost its disk. The voters report its runs of shared jobs, but do not know its own jobs.
func TestWorkerReportsLostRunsOfItsOwnJobs(t *testing.T) {
	view := func() *election.View {
		return election.NewView(election.State{NodeName: "w", ConfiguredSize: 3, Worker: true})
	}
	own := &history.Run{ID: "1", Job: "own", Node: "w", HostJob: true}
	shared := &history.Run{ID: "2", Job: "shared", Node: "w"}
	due := take(new(LostRuns), history.NewMemory(), view, own, shared)
	if !slices.Equal(due, []*history.Run{own}) {
		t.Errorf("it reports %v, want only its own job", due)
	}
}
