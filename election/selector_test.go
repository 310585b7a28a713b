package election

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestSelectorMatches(t *testing.T) {
	for terms, want := range map[string]bool{
		"": true, "db": true, "db1": true, "web": false, "web db": true, "DB": false,
		"!gpu": false, "!web": true, "db !gpu": false, "!db1 db": false, "!web db": true, "!web mail": false,
	} {
		got := Selector(strings.Fields(terms)).Matches("db1", []string{"db", "gpu"})
		assert.Equal(t, want, got, "whether the selector %q matches", terms)
	}
}

// tagged gives all nodes but yacron-a the tag db.
func tagged(s *State) {
	tags := map[string][]string{"yacron-b": {"db"}, "yacron-c": {"db"}}
	s.Tags = tags[s.NodeName]
	for i := range s.Peers {
		p := &s.Peers[i]
		p.Tags = tags[p.NodeName]
		for k := range p.Members {
			p.Members[k].Tags = tags[p.Members[k].NodeName]
		}
	}
}

func TestDecideAmongMatchingNodes(t *testing.T) {
	for _, policy := range []Policy{Leader, PreferLeader} {
		owners := map[string]bool{}
		for _, me := range abc {
			v := converged(me, abc, tagged)
			if d := Decide(policy, true, v.Among(Selector{"db"}), "j"); d.Owner != "yacron-b" || (d.Action == Run) != (me == "yacron-b") {
				t.Errorf("%s on %s: %+v", policy, me, d)
			}
			if d := Decide(policy, true, v.Among(Selector{"gpu"}), "j"); d.Action != Skip || d.Code != CodeNoNode {
				t.Errorf("%s on %s, without a matching node: %+v", policy, me, d)
			}
			if v.Leader() != "yacron-a" {
				t.Errorf("Among has changed the view: %s leads", v.Leader())
			}
			v = converged(me, abc, func(s *State) { tagged(s); spread(s) }).Among(Selector{"db"})
			for i := range 20 {
				owners[Decide(policy, true, v, fmt.Sprint(i)).Owner] = true
			}
		}
		if len(owners) != 2 || owners["yacron-a"] {
			t.Errorf("%s under spread: %v", policy, owners)
		}
	}
}

func TestTagsOfANodeThatOnlyOthersReach(t *testing.T) {
	v := converged("yacron-c", abc, func(s *State) {
		tagged(s)
		s.Peers[1] = Peer{Host: "yacron-b:1", Status: StatusUnreachable}
	})
	d := Decide(Leader, true, v.Among(Selector{"db"}), "j")
	assert.Equal(t, "yacron-b", d.Owner, "owner in %+v", d)
}
