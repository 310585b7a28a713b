package apply

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/election"
)

// viewsOf returns the views of nodes with some job sets after they have exchanged their reports. "" is a node
// that is down.
func viewsOf(sets []string, d election.Distribution) []*election.View {
	states, views := make([]election.State, len(sets)), make([]*election.View, len(sets))
	for i, set := range sets {
		name := string(rune('a' + i))
		states[i] = election.State{NodeName: name, InstanceID: name, JobSetID: set, ElectLeader: true, Distribution: d, ConfiguredSize: len(sets), Rounds: 9}
		views[i] = election.NewView(states[i])
	}
	for range 4 {
		for i, s := range states {
			for k := range sets {
				o := election.Observation{Report: views[k].Report(nil)}
				if sets[k] == "" {
					o.Failure = &election.Failure{}
				}
				if k != i {
					s.Peers = append(s.Peers, election.Observe(election.Peer{}, election.Self{NodeName: s.NodeName, InstanceID: s.InstanceID, JobSetID: s.JobSetID}, o))
				}
			}
			views[i] = election.NewView(s)
		}
	}
	return views
}

// Whichever nodes have switched or are down, each decides as if none had switched.
func TestWindowKeepsTheOwners(t *testing.T) {
	t.Parallel()
	const nodes = 5
	now := time.Now()
	for combination := range 243 {
		var mixed, alike []string
		for rest := combination; len(mixed) < nodes; rest /= 3 {
			mixed, alike = append(mixed, []string{"", "v1:old", "v1:new"}[rest%3]), append(alike, []string{"", "v1:old", "v1:old"}[rest%3])
		}
		for _, d := range []election.Distribution{election.SingleLeader, election.Spread} {
			want := viewsOf(alike, d)
			for i, v := range viewsOf(mixed, d) {
				var w window
				w.open(now, election.JobSet{ID: "v1:old"}, election.JobSet{ID: "v1:new"})
				for _, policy := range []election.Policy{election.Leader, election.PreferLeader} {
					if got, want := election.Decide(policy, true, w.view(now, v), "job"), election.Decide(policy, true, want[i], "job"); got != want && mixed[i] != "" {
						t.Fatalf("%q, %s, %s on node %d: got %+v, want %+v", mixed, d, policy, i, got, want)
					}
				}
			}
		}
	}
}

func TestDifferentJobsAgreeOnlyDuringTheSwitch(t *testing.T) {
	t.Parallel()
	now, v := time.Now(), viewsOf([]string{"v1:old", "v1:new", "v1:other"}, election.SingleLeader)[0]
	var w window
	w.open(now, election.JobSet{ID: "v1:old"}, election.JobSet{ID: "v1:new"})
	if got := w.view(now, v).MutualAgreeing(); len(got) != 1 || got[0] != "b" {
		t.Errorf("it agrees with %q, want b only", got)
	}
	if w.close(now); w.view(now.Add(windowAfterCommit+time.Second), v) != v {
		t.Error("a node that cannot switch never counts as drifted")
	}
}

func TestNodeWithADifferentEnvFileAgreesDuringTheSwitch(t *testing.T) {
	t.Parallel()
	state := viewsOf([]string{"v1:new", "v1:old-of-b", "v1:other"}, election.SingleLeader)[0].State()
	state.Peers[0].PortableID = "v1:old-portable"
	now := time.Now()
	var w window
	w.open(now, election.JobSet{ID: "v1:old", PortableID: "v1:old-portable"}, election.JobSet{ID: "v1:new", PortableID: "v1:new-portable"})
	assert.Equal(t, []string{"b"}, w.view(now, election.NewView(state)).MutualAgreeing(), "nodes that agree")
}

// viewOfLastWorker returns the view of the confined worker w2, which knows w1 only from the reports of the voter a.
func viewOfLastWorker(voterSet, firstSet, ownSet string) *election.View {
	tags := []string{"web"}
	voter := election.Peer{
		Host: "a", NodeName: "a", InstanceID: "a", JobSetID: voterSet, Status: election.StatusSyncing,
		Members: []election.Member{
			{NodeName: "a", InstanceID: "a", Agreed: true},
			{NodeName: "w1", InstanceID: "w1", Tags: tags, Agreed: firstSet == voterSet},
			{NodeName: "w2", InstanceID: "w2", Tags: tags, Agreed: ownSet == voterSet},
		},
	}
	if ownSet == voterSet {
		voter.Status = election.StatusAgreed
	}
	peers := []election.Peer{voter}
	return election.NewView(election.State{
		NodeName: "w2", InstanceID: "w2", JobSetID: ownSet, Tags: tags, Worker: true, Confined: true, ElectLeader: true, ConfiguredSize: 1, Rounds: 9,
		Peers: append(peers, election.IndirectPeers([]election.IndirectWorker{{Name: "w1", Tags: tags, Confined: true}}, peers)...),
	})
}

func TestWindowKeepsAnIndirectOwner(t *testing.T) {
	t.Parallel()
	const old, next, other = "v1:old", "v1:new", "v1:other"
	for name, c := range map[string]struct {
		before []*election.View
		during *election.View
		want   string
	}{
		"the voter switches first":  {[]*election.View{viewOfLastWorker(old, old, old)}, viewOfLastWorker(next, old, old), "w1"},
		"the owner switches first":  {[]*election.View{viewOfLastWorker(old, old, old)}, viewOfLastWorker(old, next, old), "w1"},
		"the owner switches last":   {[]*election.View{viewOfLastWorker(old, old, old)}, viewOfLastWorker(next, old, next), "w1"},
		"the window opens late":     {[]*election.View{viewOfLastWorker(old, old, old), viewOfLastWorker(next, old, old)}, viewOfLastWorker(next, old, next), "w1"},
		"w1 has had different jobs": {[]*election.View{viewOfLastWorker(old, other, old)}, viewOfLastWorker(next, other, next), "w2"},
	} {
		var w window
		now := time.Now()
		for _, v := range c.before {
			w.view(now, v)
		}
		w.open(now, election.JobSet{ID: old}, election.JobSet{ID: next})
		assert.Equal(t, c.want, w.view(now, c.during).Among(election.Selector{"web"}).Leader(), "owner if %s", name)
	}
}
