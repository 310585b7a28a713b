package election

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// converged returns the view of node me in a cluster of the given names in which all
// see each other. change, if any, alters the state before the view is computed.
func converged(me string, names []string, change func(*State)) *View {
	s := State{
		Backend: "gossip", NodeName: me, InstanceID: "i-" + me, JobSetID: "v1:same",
		ElectLeader: true, Distribution: SingleLeader, ConfiguredSize: len(names), Rounds: 10,
	}
	var members []Member
	for _, name := range names {
		members = append(members, Member{NodeName: name, InstanceID: "i-" + name, Agreed: true})
	}
	for _, name := range names {
		if name == me {
			continue
		}
		elect := true
		s.Peers = append(s.Peers, Peer{
			Host: name + ":1", Status: StatusAgreed, NodeName: name, InstanceID: "i-" + name, JobSetID: "v1:same",
			Members: members, MutualAgreeing: others(names, name), QuorateVouched: others(names, name),
			DeclaredSize: len(names), DeclaredPolicy: SingleLeader, DeclaredElectLeader: &elect,
		})
	}
	if change != nil {
		change(&s)
	}
	return NewView(s)
}

func others(names []string, but string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(n string) bool { return n == but })
}

var abc = []string{"yacron-a", "yacron-b", "yacron-c"}

// spread switches a converged state, including the declared policies, to Spread.
func spread(s *State) {
	s.Distribution = Spread
	for i := range s.Peers {
		s.Peers[i].DeclaredPolicy = Spread
	}
}

func TestViewOwnersOfTheWorkedExample(t *testing.T) {
	for job, want := range map[string]string{"tick-leader-only": "yacron-c", "tick-prefer-leader": "yacron-b"} {
		for _, me := range abc {
			v := converged(me, abc, spread)
			if got := v.JobOwner(job); got != want {
				t.Errorf("%s: owner of %s = %q, want %q", me, job, got, want)
			}
			if got := v.AvailableOwner(job); got != want {
				t.Errorf("%s: available owner of %s = %q, want %q", me, job, got, want)
			}
			if v.IsJobOwner(job) != (me == want) || v.IsAvailableOwner(job) != (me == want) {
				t.Errorf("%s: takes itself for the owner of %s: %v, %v", me, job, v.IsJobOwner(job), v.IsAvailableOwner(job))
			}
		}
	}
}

func TestViewOfAloneNode(t *testing.T) {
	v := NewView(State{NodeName: "a", InstanceID: "i", ElectLeader: true, ConfiguredSize: 1})
	require.Equal(t, 1, v.Size(), "size")
	require.Equal(t, 1, v.Quorum(), "quorum")
	require.True(t, v.Quorate(), "the node should have a quorum")
	require.True(t, v.Settled(), "the view should be settled")
	require.True(t, v.IsLeader(), "the node should be the leader")
	require.True(t, v.IsAvailableLeader(), "the node should be the available leader")
}

func TestViewLeavesStoppingNodesOut(t *testing.T) {
	stopping := func(s *State) {
		s.Stopping = s.NodeName == "yacron-a"
		for i := range s.Peers {
			s.Peers[i].Stopping = s.Peers[i].NodeName == "yacron-a"
		}
	}
	for _, me := range abc {
		v := converged(me, abc, stopping)
		if v.Leader() != "yacron-b" || v.AvailableLeader() != "yacron-b" {
			t.Errorf("%s: leader %q, available leader %q; want yacron-b", me, v.Leader(), v.AvailableLeader())
		}
		if v.IsLeader() != (me == "yacron-b") || v.IsAvailableLeader() != (me == "yacron-b") {
			t.Errorf("%s: leads %v, available %v", me, v.IsLeader(), v.IsAvailableLeader())
		}
		assert.True(t, v.Quorate(), "%s should have a quorum", me)
		assert.Len(t, v.MutualAgreeing(), 2, "peers that agree with %s", me)
		assert.Equal(t, 3, v.Size(), "%s: the size should include the stopping node", me)
		if slices.Contains(v.Eligible(), "yacron-a") {
			t.Errorf("%s vouches for a stopping node", me)
		}
		v = converged(me, abc, func(s *State) { spread(s); stopping(s) })
		for _, job := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
			if v.JobOwner(job) == "yacron-a" || v.AvailableOwner(job) == "yacron-a" {
				t.Errorf("%s: %s is owned by a stopping node", me, job)
			}
		}
	}
}

func TestViewStoppingNodeIsNoContender(t *testing.T) {
	// yacron-c is out of this node's reach and stopping; yacron-b still agrees with it.
	gone := func(s *State) {
		for i := range s.Peers {
			if s.Peers[i].NodeName == "yacron-c" {
				s.Peers[i] = Observe(s.Peers[i], Self{}, Observation{Failure: &Failure{}})
				s.Peers[i].Stopping = true
			}
		}
	}
	v := converged("yacron-a", abc, gone)
	for _, set := range [][]string{v.BridgeCandidates(), v.Eligible(), v.UnconfirmedContenders(), v.AvailableContenders()} {
		if slices.Contains(set, "yacron-c") {
			t.Errorf("a stopping node is still in %v", set)
		}
	}
	// The node comes back as another process: it counts again.
	v = converged("yacron-a", abc, nil)
	if !slices.Contains(v.Eligible(), "yacron-c") {
		t.Error("a node that came back is not eligible")
	}
}

func TestViewHearsThatANodeOutOfReachStops(t *testing.T) {
	names := []string{"a", "b", "c", "d", "e"}
	unreachable := func(s *State, name string) {
		for i := range s.Peers {
			if s.Peers[i].NodeName == name {
				s.Peers[i] = Observe(s.Peers[i], Self{}, Observation{Failure: &Failure{}})
			}
		}
	}
	// c sees b, d and e; they all see a, which c can't reach.
	if v := converged("c", names, func(s *State) { unreachable(s, "a") }); v.Leader() != "a" || v.AvailableLeader() != "a" {
		t.Fatalf("leader %q, available leader %q; want the bridged a", v.Leader(), v.AvailableLeader())
	}
	tell := func(s *State, teller string) {
		for i := range s.Peers {
			if s.Peers[i].NodeName == teller {
				s.Peers[i].Members = slices.Clone(s.Peers[i].Members)
				s.Peers[i].Members[0].Stopping = true // a's entry
			}
		}
	}
	for _, teller := range []string{"b", "d", "e"} { // one of them is up to date
		v := converged("c", names, func(s *State) { tell(s, teller); unreachable(s, "a") })
		if v.Leader() != "b" || v.AvailableLeader() != "b" {
			t.Errorf("%s tells that a stops: leader %q, available leader %q", teller, v.Leader(), v.AvailableLeader())
		}
	}
	// a's own report takes precedence.
	if v := converged("c", names, func(s *State) { tell(s, "b"); tell(s, "d") }); v.Leader() != "a" {
		t.Errorf("leader %q: others talked a out of it", v.Leader())
	}
	// It comes back as another process, and d has met that.
	v := converged("c", names, func(s *State) {
		tell(s, "b")
		unreachable(s, "a")
		for i := range s.Peers {
			if s.Peers[i].NodeName == "d" {
				s.Peers[i].Members = append([]Member{{NodeName: "a", InstanceID: "i-new", Agreed: true}}, s.Peers[i].Members[1:]...)
			}
		}
	})
	if v.Leader() != "a" {
		t.Errorf("leader %q: a is back", v.Leader())
	}
}

// A node also hands over while its clock is wrong or it has no vote, and that can end.
func TestViewHearsThatANodeOutOfReachNoLongerHandsOver(t *testing.T) {
	lost := time.Unix(1_900_000_000, 0)
	for heard, want := range map[time.Duration]string{0: "yacron-b", time.Minute: "yacron-a"} {
		v := converged("yacron-b", abc, func(s *State) {
			a, c := &s.Peers[0], &s.Peers[1]
			*a = Observe(*a, Self{}, Observation{Failure: &Failure{}})
			a.Stopping, a.LastSeen, c.LastSeen = true, lost, lost.Add(heard)
		})
		if v.Leader() != want {
			t.Errorf("yacron-c vouches for it %s later: the leader is %s, want %s", heard, v.Leader(), want)
		}
	}
}

func TestViewNamesakeOfAStoppingNodeStaysElectable(t *testing.T) {
	v := converged("yacron-b", abc, func(s *State) {
		for i := range s.Peers {
			s.Peers[i].Stopping = s.Peers[i].NodeName == "yacron-a"
		}
		s.Peers = append(s.Peers, Peer{
			Host: "new-a:1", Status: StatusAgreed, NodeName: "yacron-a", InstanceID: "i-new", JobSetID: "v1:same",
			MutualAgreeing: []string{"yacron-b", "yacron-c"},
		})
		s.ConfiguredSize = 4
		for i := range s.Peers {
			s.Peers[i].DeclaredSize = 4
		}
	})
	if v.Leader() != "yacron-a" {
		t.Fatalf("leader %q, want the yacron-a that goes on", v.Leader())
	}
}

func TestViewStoppingLoneNodeHasNoSuccessor(t *testing.T) {
	v := NewView(State{NodeName: "a", InstanceID: "i", ElectLeader: true, ConfiguredSize: 1, Stopping: true})
	require.Empty(t, v.Leader(), "leader")
	require.Empty(t, v.AvailableLeader(), "available leader")
	require.False(t, v.IsLeader(), "a stopping node should not be the leader")
	require.False(t, v.IsAvailableLeader(), "a stopping node should not be the available leader")
}

func TestViewClaimSizeOutlivesADNSFlip(t *testing.T) {
	v := converged("yacron-a", abc, func(s *State) { s.Peers[1].InstanceID = s.Peers[0].InstanceID })
	if v.Size() != 2 || v.ClaimSize() != 3 {
		t.Fatalf("two rows of one instance: size %d, claim size %d; want 2 and 3", v.Size(), v.ClaimSize())
	}
	if !slices.Equal(v.Conflicts().Sizes, []int{3}) {
		t.Fatalf("conflicting sizes %v, want the 3 that the peer declares", v.Conflicts().Sizes)
	}
	v = converged("yacron-a", abc, func(s *State) { s.Peers[1].Status = StatusSelf })
	if v.Size() != 2 || v.ClaimSize() != 2 {
		t.Fatalf("a self row: size %d, claim size %d; want 2 and 2", v.Size(), v.ClaimSize())
	}
}

func TestViewNameConflict(t *testing.T) {
	first, second := Member{NodeName: "yacron-z", InstanceID: "i-z1"}, Member{NodeName: "yacron-z", InstanceID: "i-z2"}
	tell := func(s *State, i int, members ...Member) {
		s.Peers[i].Members = append(slices.Clone(s.Peers[i].Members), members...)
	}
	for _, c := range []struct {
		what        string
		change      func(*State)
		want, leads bool
	}{
		{"none", func(*State) {}, false, true},
		{"a peer sees both", func(s *State) { tell(s, 0, first, second) }, true, true},
		{"a peer saw both before it died", func(s *State) { tell(s, 0, first, second); s.Peers[0].Status = StatusUnreachable }, false, true},
		{"one was restarted", func(s *State) { tell(s, 0, first); tell(s, 1, second) }, false, true},
		{"two rows for one process", func(s *State) { tell(s, 0, first, first) }, false, true},
		{"this name, seen by a peer", func(s *State) { tell(s, 0, Member{NodeName: "yacron-a", InstanceID: "i-other"}) }, true, false},
		{"this node was restarted", func(s *State) {
			for i := range s.Peers {
				s.Peers[i].Members = []Member{{NodeName: "yacron-a", InstanceID: "i-old"}}
			}
		}, false, false}, // not in agreement with the peers yet
		{"this name, seen by this node", func(s *State) {
			s.Peers[0].Status, s.Peers[0].NodeName = StatusConflict, "yacron-a"
		}, true, false},
	} {
		v := converged("yacron-a", abc, c.change)
		if got := len(v.Conflicts().Names) > 0; got != c.want || v.IsLeader() != c.leads {
			t.Errorf("%s: conflict %v, leads %v; want %v, %v", c.what, got, v.IsLeader(), c.want, c.leads)
		}
	}
}

func TestViewConflictsWith(t *testing.T) {
	v := converged("yacron-a", abc, func(s *State) { s.Peers[0].DeclaredSize = 5 })
	for instance, want := range map[string]bool{"i-yacron-a": false, "i-yacron-b": true, "i-yacron-c": false} {
		assert.Equal(t, want, v.Conflicts().With(instance), "whether there is a size conflict with %s", instance)
	}
	v = converged("yacron-a", abc, func(s *State) {
		s.Peers[1].Status, s.Peers[1].NodeName = StatusConflict, "yacron-a"
	})
	for instance, want := range map[string]bool{"i-yacron-a": false, "i-yacron-b": false, "i-yacron-c": true} {
		assert.Equal(t, want, v.Conflicts().With(instance), "whether there is a name conflict with %s", instance)
	}
	no := false
	v = converged("yacron-a", abc, func(s *State) {
		s.Peers[1].DeclaredPolicy, s.Peers[1].DeclaredElectLeader = Spread, &no
	})
	want := []string{"distribution 'spread' != 'single-leader'", "electLeader False != True"}
	if !v.Conflicts().With("i-yacron-c") || !slices.Equal(v.Conflicts().Policies, want) {
		t.Errorf("policies %q, want %q", v.Conflicts().Policies, want)
	}
}

func TestViewTwinRunsInsteadOfTheHigherInstance(t *testing.T) {
	twin := func(id string, mutual ...string) func(*State) {
		return func(s *State) {
			s.Peers[0].Status, s.Peers[0].NodeName, s.Peers[0].InstanceID = StatusConflict, "yacron-a", id
			s.Peers[0].MutualAgreeing = mutual
		}
	}
	if converged("yacron-a", abc, twin("h-lower", "yacron-c")).IsAvailableLeader() {
		t.Error("both namesakes run PreferLeader jobs")
	}
	if !converged("yacron-a", abc, twin("j-higher", "yacron-c")).IsAvailableLeader() {
		t.Error("no namesake runs PreferLeader jobs")
	}
	if !converged("yacron-a", abc, twin("h-lower", "aardvark")).IsAvailableLeader() {
		t.Error("the lower namesake defers to another node, so this one must run")
	}
}

func TestViewLease(t *testing.T) {
	lease := func(l Lease, stopping bool) *View {
		return NewView(State{Backend: "etcd", NodeName: "a", InstanceID: "i", Stopping: stopping, Lease: &l})
	}
	for _, c := range []struct {
		what                    string
		v                       *View
		leader                  string
		leads, quorate, prefers bool
	}{
		{"holder", lease(Lease{Fresh: true, Leading: true, Own: true, Holder: "a"}, false), "a", true, true, true},
		{"follower", lease(Lease{Fresh: true, Holder: "b"}, false), "b", false, true, false},
		{"nobody holds", lease(Lease{Fresh: true}, false), "", false, true, true},
		{"store gone", lease(Lease{Holder: "b"}, false), "", false, false, true},
		{"own deadline passed", lease(Lease{Fresh: true, Own: true, Holder: "a"}, false), "a", false, true, true},
		{"a namesake holds", lease(Lease{Fresh: true, Holder: "a"}, false), "a", false, true, false},
		{"stopping holder", lease(Lease{Fresh: true, Leading: true, Own: true, Holder: "a"}, true), "a", false, true, false},
		{"stopping, store gone", lease(Lease{}, true), "", false, false, false},
	} {
		t.Run(c.what, func(t *testing.T) {
			v := c.v
			assert.Equal(t, c.leader, v.Leader(), "leader")
			assert.Equal(t, c.leads, v.IsLeader(), "whether the node is the leader")
			assert.Equal(t, c.quorate, v.Quorate(), "whether the node has a quorum")
			assert.Equal(t, c.prefers, v.IsAvailableLeader(), "whether the node is the available leader")

			// The leader owns every job.
			assert.Equal(t, v.Leader(), v.JobOwner("x"), "owner")
			assert.Equal(t, v.IsLeader(), v.IsJobOwner("x"), "whether the node is the owner")
			assert.Equal(t, v.AvailableLeader(), v.AvailableOwner("x"), "available owner")
			assert.Equal(t, v.IsAvailableLeader(), v.IsAvailableOwner("x"), "whether the node is the available owner")

			// These values do not depend on the state of the lease.
			assert.Equal(t, 1, v.Size(), "size")
			assert.Equal(t, 1, v.Quorum(), "quorum")
			assert.Empty(t, v.Peers(), "peers")
			assert.Equal(t, SingleLeader, v.Distribution(), "distribution")
			assert.False(t, v.Conflict(), "there should be no conflict")
			assert.True(t, v.Settled(), "the view should be settled")
			assert.True(t, v.ElectLeader(), "the election should be enabled")
		})
	}
}

func TestViewReport(t *testing.T) {
	v := converged("yacron-a", abc, func(s *State) {
		s.Peers[0].Stopping = true
		s.Peers[1].Status = StatusSyncing
		s.Peers = append(s.Peers,
			Peer{Host: "x:1", Status: StatusUnreachable, NodeName: "x", InstanceID: "i-x"},
			Peer{Host: "y:1", Status: StatusUnknown},
			Peer{Host: "me:1", Status: StatusSelf, NodeName: "yacron-a", InstanceID: "i-yacron-a"})
	})
	r := v.Report([]string{"warm"})
	want := []Member{
		{NodeName: "yacron-a", InstanceID: "i-yacron-a", Agreed: true},
		{NodeName: "yacron-b", InstanceID: "i-yacron-b", Agreed: true, Stopping: true},
		{NodeName: "yacron-c", InstanceID: "i-yacron-c"},
	}
	if !reflect.DeepEqual(r.Members, want) {
		t.Errorf("members %v, want %v", r.Members, want)
	}
	assert.Equal(t, "yacron-a", r.NodeName, "node name")
	assert.Equal(t, "i-yacron-a", r.InstanceID, "instance ID")
	assert.Equal(t, "v1:same", r.JobSetID, "job-set ID")
	assert.Equal(t, v.Size(), r.Size, "size")
	assert.Equal(t, SingleLeader, r.Policy, "policy")
	assert.Equal(t, new(true), r.ElectLeader, "the election should be enabled")
	assert.False(t, r.Stopping, "the node should not be stopping")
	assert.Equal(t, v.MutualAgreeing(), r.MutualAgreeing, "agreeing peers")
	assert.Equal(t, v.Eligible(), r.QuorateVouched, "peers that the node vouches for")
	assert.Equal(t, []string{"warm"}, r.RanRebootJobs, "@reboot jobs that ran")
}

func TestViewTakesBoundedPartsOfHugeLists(t *testing.T) {
	huge := make([]string, 100_000)
	members := make([]Member, len(huge))
	for i := range huge {
		huge[i] = fmt.Sprintf("node-%06d", i)
		members[i] = Member{NodeName: huge[i], InstanceID: huge[i], Agreed: true}
	}
	v := converged("yacron-a", abc, func(s *State) {
		s.Peers[0].MutualAgreeing, s.Peers[0].QuorateVouched, s.Peers[0].Members = huge, huge, members
	})
	if n := len(v.AvailableContenders()); n == 0 || n > maxReported {
		t.Errorf("%d available contenders, want at most %d", n, maxReported)
	}
	if n := len(v.UnconfirmedContenders()); n > maxReported {
		t.Errorf("%d unconfirmed contenders, want at most %d", n, maxReported)
	}
}

func TestRendezvousMovesOnlyTheJobsOfANodeThatGoes(t *testing.T) {
	nodes := []string{"a", "b", "c", "d", "e"}
	share := make(map[string]int)
	for i := range 5000 {
		job := fmt.Sprintf("job-%d", i)
		owner := rendezvous(job, nodes)
		share[owner]++
		for _, gone := range nodes {
			if after := rendezvous(job, others(nodes, gone)); gone != owner && after != owner {
				t.Fatalf("%s moved from %s to %s when %s went", job, owner, after, gone)
			}
		}
	}
	for _, n := range nodes {
		if share[n] < 800 || share[n] > 1200 {
			t.Errorf("%s owns %d of 5000 jobs", n, share[n])
		}
	}
}

func TestRendezvousLongNames(t *testing.T) {
	// Names beyond the stack buffer must hash like any other.
	job, a, b := strings.Repeat("j", 200), strings.Repeat("a", 300), strings.Repeat("b", 300)
	first, second := score([]byte(job+"\x00"+a)), score([]byte(job+"\x00"+b))
	want := a
	if second > first {
		want = b
	}
	if got := rendezvous(job, []string{a, b}); got != want {
		t.Error("another winner than by the definition")
	}
	if got := rendezvous(job, []string{b, a}); got != want {
		t.Error("the winner depends on the order")
	}
}

// A host name that temporarily resolves to this node does not reduce the claim size. Otherwise this
// node could grant itself a firing that another one holds.
func TestNameThatLeadsHereForAWhile(t *testing.T) {
	self := Self{NodeName: "a", InstanceID: "ia", JobSetID: "v1:x"}
	other := Report{NodeName: "b", InstanceID: "ib", JobSetID: "v1:x"}
	me := Report{NodeName: "a", InstanceID: "ia", JobSetID: "v1:x"}
	size := func(reports ...Report) int {
		p := Peer{Host: "b:8443", Status: StatusUnknown}
		for _, r := range reports {
			p = Observe(p, self, Observation{Report: r, Scheduled: true})
		}
		return NewView(State{Backend: "gossip", NodeName: "a", InstanceID: "ia", JobSetID: "v1:x", ElectLeader: true,
			ConfiguredSize: 2, Peers: []Peer{p}}).ClaimSize()
	}
	if n := size(me); n != 1 {
		t.Errorf("this node's own name in the list counts: %d", n)
	}
	if n := size(other, me); n != 2 {
		t.Errorf("a name that led to another node before does not count: %d", n)
	}
}
