package election

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

func drained(names ...string) func(*State) {
	return func(s *State) { tagged(s); s.Drained = names }
}

func TestDrainedNodeIsTheLastResort(t *testing.T) {
	for _, c := range []struct {
		drained []string
		nodes   Selector
		owner   string
	}{
		{abc[:1], nil, "yacron-b"},
		{abc[:2], nil, "yacron-c"},
		{abc, nil, "yacron-a"},
		{abc[1:2], Selector{"db"}, "yacron-c"},
		{abc[1:], Selector{"db"}, "yacron-b"},
	} {
		for _, me := range abc {
			v := converged(me, abc, drained(c.drained...))
			for _, policy := range []Policy{Leader, PreferLeader} {
				d := Decide(policy, true, v.Among(c.nodes), "j")
				where := fmt.Sprintf("%+v, %s on %s", c, policy, me)
				assert.Equal(t, c.owner, d.Owner, "%s: owner", where)
				assert.Equal(t, me == c.owner, d.Action == Run, "%s: only the owner should run the job", where)
				if v.Drained(me) || v.Drained(c.owner) {
					assert.Contains(t, d.Reason, "drained", "%s: reason", where)
				} else {
					assert.NotContains(t, d.Reason, "drained", "%s: reason", where)
				}
			}
			if !v.Quorate() || v.Size() != 3 {
				t.Errorf("%+v: a drained node has lost its vote", c)
			}
		}
	}
}

func TestImpairedNodeComesBeforeDrainedOnes(t *testing.T) {
	for _, c := range []struct {
		impaired, drained []string
		nodes             Selector
		owner             string
	}{
		{abc[:1], nil, nil, "yacron-b"},
		{abc, nil, nil, "yacron-a"},
		{abc[:2], abc[2:], nil, "yacron-a"},
		{abc[1:], nil, Selector{"db"}, "yacron-b"},
	} {
		for _, me := range abc {
			v := converged(me, abc, func(s *State) {
				drained(c.drained...)(s)
				s.Impaired = slices.Contains(c.impaired, me)
				for i := range s.Peers {
					s.Peers[i].Impaired = slices.Contains(c.impaired, s.Peers[i].NodeName)
				}
			})
			for _, policy := range []Policy{Leader, PreferLeader} {
				if d := Decide(policy, true, v.Among(c.nodes), "j"); d.Owner != c.owner || (d.Action == Run) != (me == c.owner) {
					t.Errorf("%+v: %s on %s: %+v", c, policy, me, d)
				}
			}
		}
	}
}

// Node b reaches a only through c. If it did not learn that a is impaired, each would wait for the other.
func TestBridgeReportsAnImpairedNode(t *testing.T) {
	bridge := converged("yacron-c", abc, func(s *State) { s.Peers[0].Impaired = true })
	v := converged("yacron-b", abc, func(s *State) {
		s.Peers[0] = Observe(s.Peers[0], Self{}, Observation{Failure: new(Failure)})
		s.Peers[1].Members = bridge.Report(nil).Members
	})
	if !v.IsLeader() {
		t.Errorf("%s leads", v.Leader())
	}
}

func TestDrainMovesOnlyTheJobsOfItsNode(t *testing.T) {
	before, after := converged("yacron-a", abc, spread), converged("yacron-a", abc, func(s *State) { spread(s); s.Drained = abc[1:2] })
	for i := range 50 {
		job := fmt.Sprint(i)
		was, is := before.JobOwner(job), after.JobOwner(job)
		if was == "yacron-b" {
			assert.NotEqual(t, was, is, "job %s should leave the drained node", job)
		} else {
			assert.Equal(t, was, is, "job %s should keep its owner", job)
		}
	}
}

func TestDrainedNodeStartsNothingAlone(t *testing.T) {
	for name, s := range map[string]State{
		"cut off":          {Peers: []Peer{{Status: StatusUnreachable}, {Status: StatusUnreachable}}},
		"store is down":    {Lease: &Lease{}},
		"lease has no one": {Lease: &Lease{Fresh: true}},
	} {
		s.NodeName = "a"
		if d := Decide(PreferLeader, true, NewView(s), "j"); d.Action != Run {
			t.Errorf("%s, not drained: %+v", name, d)
		}
		s.Drained = []string{"a"}
		d := Decide(PreferLeader, true, NewView(s), "j")
		assert.Equal(t, Skip, d.Action, "%s: action", name)
		assert.Equal(t, CodeDrained, d.Code, "%s: code", name)
		if s.Lease == nil {
			assert.True(t, NewView(s).Report(nil).Stopping, "%s: the node should report that it is stopping", name)
		}
	}
}

// Node a was down when it was drained. It meets only b, which knows of that.
func TestMinorityAgreesOnAnOwnerDespiteAnOldList(t *testing.T) {
	for me, list := range map[string][]string{"yacron-a": nil, "yacron-b": abc[:1]} {
		v := converged(me, abc[:2], func(s *State) {
			s.Drained, s.ConfiguredSize, s.Peers[0].DeclaredSize, s.Peers[0].QuorateVouched = list, 5, 5, nil
			s.Peers = append(s.Peers, slices.Repeat([]Peer{{Status: StatusUnreachable}}, 3)...)
		})
		assert.False(t, v.Quorate(), "%s should not have a quorum", me)
		d := Decide(PreferLeader, true, v, "j")
		assert.Equal(t, "yacron-a", d.Owner, "owner according to %s", me)
		assert.Equal(t, me == d.Owner, d.Action == Run, "whether %s runs the job", me)
	}
}

func TestNeedsNode(t *testing.T) {
	store := NewView(State{NodeName: "yacron-a", Drained: abc[2:], Lease: &Lease{
		Others: []Candidate{{NodeName: "yacron-b", Tags: []string{"db"}}, {NodeName: "yacron-c", Tags: []string{"db"}}},
	}})
	for _, v := range []*View{converged("yacron-a", abc, drained("yacron-c")), store} {
		got := fmt.Sprint(v.NeedsNode("yacron-b", "j", nil), v.NeedsNode("yacron-b", "j", Selector{"db"}), v.NeedsNode("yacron-a", "j", Selector{"db"}),
			v.NeedsNode("yacron-a", "j", Selector{"!db"}), v.NeedsNode("yacron-a", "j", Selector{"gpu"}), v.Knows("yacron-c"), v.Knows("x"))
		if want := "false true false true false true false"; got != want {
			t.Errorf("lease %v: got %s, want %s", v.Lease() != nil, got, want)
		}
	}
}

func TestNodeWithoutAVote(t *testing.T) {
	v := converged("yacron-a", abc, func(s *State) { s.Barred = "it was removed" })
	for _, policy := range []Policy{Leader, PreferLeader} {
		d := Decide(policy, true, v, "j")
		assert.Equal(t, Skip, d.Action, "%s: action", policy)
		assert.Equal(t, CodeNoVote, d.Code, "%s: code", policy)
		assert.Equal(t, "it was removed", d.Reason, "%s: reason", policy)
	}
	if !v.Report(nil).Stopping {
		t.Error("its peers may elect it")
	}
}
