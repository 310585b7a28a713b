package apply

import (
	"testing"
	"time"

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
				w.open(now, "v1:old", "v1:new")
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
	w.open(now, "v1:old", "v1:new")
	if got := w.view(now, v).MutualAgreeing(); len(got) != 1 || got[0] != "b" {
		t.Errorf("it agrees with %q, want b only", got)
	}
	if w.close(now); w.view(now.Add(windowAfterCommit+time.Second), v) != v {
		t.Error("a node that cannot switch never counts as drifted")
	}
}
