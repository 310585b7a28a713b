package election

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// anyNode is a Selector that all voters match.
var anyNode = Selector{"!other"}

// lacking returns the view of a node of abc, in which each node has reported its lacks.
func lacking(me string, lacks map[string]Lacks, drained ...string) *View {
	stateOf := func(node string) (s State) {
		s.SetLacks(lacks[node])
		return s
	}
	return converged(me, abc, func(s *State) {
		s.Drained = drained
		s.SetLacks(lacks[me])
		for i := range s.Peers {
			p := &s.Peers[i]
			p.Lacks = stateOf(p.NodeName).Lacks
			p.Readiness = stateOf(p.NodeName).Readiness
			for k, m := range p.Members {
				p.Members[k].Readiness = stateOf(m.NodeName).Readiness
			}
		}
	})
}

func TestReadyNodesComeFirst(t *testing.T) {
	const a, b, c = "yacron-a", "yacron-b", "yacron-c"
	account := Lacks{"j": "no user"}
	many := Lacks{}
	for i := range MaxLacks + 1 {
		many[fmt.Sprint(i)] = "no user"
	}
	for name, test := range map[string]struct {
		lacks   map[string]Lacks
		drained []string
		nodes   Selector
		owner   string
	}{
		"the first is not ready":      {map[string]Lacks{a: account}, nil, anyNode, b},
		"not ready for another job":   {map[string]Lacks{a: {"k": "no user"}}, nil, anyNode, a},
		"a job without nodes":         {map[string]Lacks{a: account}, nil, nil, a},
		"no matching node is ready":   {map[string]Lacks{b: account, c: account}, nil, Selector{b, c}, b},
		"only a drained one is ready": {map[string]Lacks{a: account, c: account}, []string{b}, anyNode, b},
		"a truncated list":            {map[string]Lacks{a: many}, nil, anyNode, b},
		"truncated before not ready":  {map[string]Lacks{a: account, b: many}, nil, Selector{a, b}, b},
	} {
		t.Run(name, func(t *testing.T) {
			for _, me := range abc {
				v := lacking(me, test.lacks, test.drained...).For("j", test.nodes)
				for _, policy := range []Policy{Leader, PreferLeader} {
					if d := Decide(policy, true, v, "j"); d.Owner != test.owner || (d.Action == Run) != (me == test.owner) {
						t.Errorf("%s on %s: %+v", policy, me, d)
					}
				}
			}
		})
	}
}

func TestDecisionSaysWhatNodesLack(t *testing.T) {
	v := lacking("yacron-c", map[string]Lacks{"yacron-a": {"j": "no user"}, "yacron-c": {"j": "no file"}})
	want := "yacron-b owns the job; yacron-a is not ready: no user; yacron-c is not ready: no file"
	if d := Decide(Leader, true, v.For("j", anyNode), "j"); d.Reason != want {
		t.Errorf("got %q, want %q", d.Reason, want)
	}
	if !v.NeedsNode("yacron-b", "j", anyNode) || v.NeedsNode("yacron-b", "k", anyNode) {
		t.Error("a drain must need the only ready node, and no other")
	}
}

// drawUnready draws which of n nodes cannot start the job "j". setLacks is for settle.
func drawUnready(t *rapid.T, n int) (unready []bool, setLacks func(int, *State)) {
	unready = rapid.SliceOfN(rapid.Bool(), n, n).Draw(t, "unready")
	return unready, func(node int, s *State) {
		s.SetLacks(nil)
		if unready[node] {
			s.SetLacks(Lacks{"j": "no user"})
		}
	}
}

// In any topology with a majority, exactly one node owns a job. It is ready if any node with a majority is.
func TestOneReadyNodeOwnsAJobOverAnyLinks(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		reach := drawLinks(t)
		unready, setLacks := drawUnready(t, len(reach))
		var quorate, owners []int
		for i, v := range settle(t, reach, drawDistribution(t), setLacks) {
			if v.Quorate() {
				quorate = append(quorate, i)
			}
			if Decide(Leader, true, v.For("j", anyNode), "j").Action == Run {
				owners = append(owners, i)
			}
		}
		isReady := func(node int) bool { return !unready[node] }
		if len(owners) != min(1, len(quorate)) || slices.ContainsFunc(quorate, isReady) != slices.ContainsFunc(owners, isReady) {
			t.Errorf("nodes %v have a majority, and %v own the job", quorate, owners)
		}
	})
}
