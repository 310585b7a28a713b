package election

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

// onLease returns the view of a node of a lease backend, whose first candidate leads.
func onLease(me string, candidates []string, drained ...string) *View {
	l := &Lease{Fresh: true}
	for i, name := range candidates {
		l.Candidates = append(l.Candidates, Candidate{NodeName: name, Leads: i == 0})
		l.Holder, l.Leading = candidates[0], candidates[0] == me
	}
	return NewView(State{NodeName: me, Lease: l, Drained: drained})
}

// poolOwners returns the nodes that decide to run each of 300 jobs.
func poolOwners(policy Policy, views ...*View) (owners [][]string) {
	for i := range 300 {
		job := fmt.Sprint("job-", i)
		var running []string
		for _, v := range views {
			if Decide(policy, true, v.Pool(job, job, nil), job).Action == Run {
				running = append(running, v.NodeName())
			}
		}
		owners = append(owners, running)
	}
	return owners
}

func TestPoolSharesJobsOnEachBackend(t *testing.T) {
	for backend, viewOf := range map[string]func(me string, drained ...string) *View{
		"gossip": func(me string, drained ...string) *View { return lacking(me, nil, drained...) },
		"lease":  func(me string, drained ...string) *View { return onLease(me, abc, drained...) },
	} {
		for _, policy := range []Policy{Leader, PreferLeader} {
			t.Run(backend+"/"+string(policy), func(t *testing.T) {
				all := poolOwners(policy, viewOf(abc[0]), viewOf(abc[1]), viewOf(abc[2]))
				rest := poolOwners(policy, viewOf(abc[0], abc[1]), viewOf(abc[1], abc[1]), viewOf(abc[2], abc[1]))
				shares := make(map[string]int)
				for i, owners := range all {
					if !assert.Len(t, owners, 1, "owners of job %d", i) {
						continue
					}
					shares[owners[0]]++
					if owners[0] == abc[1] {
						assert.NotContains(t, rest[i], abc[1], "owners of job %d after the drain", i)
						assert.Len(t, rest[i], 1, "owners of job %d after the drain", i)
					} else {
						assert.Equal(t, owners, rest[i], "owners of job %d after the drain of a different node", i)
					}
				}
				for _, node := range abc {
					assert.InDelta(t, 100, shares[node], 35, "jobs of %s", node)
				}
			})
		}
	}
}

func TestPoolHashesItsKeyInsteadOfTheJob(t *testing.T) {
	v := converged(abc[0], abc, func(s *State) { s.Distribution = Spread })
	for i := range 20 {
		step := fmt.Sprint("step-", i)
		assert.Equal(t, v.JobOwner("chain"), Decide(Leader, true, v.Pool("chain", step, nil), step).Owner, "owner of %s", step)
	}
}

func TestPoolPausesWhileNoLeaseHolderIsKnown(t *testing.T) {
	v := onLease(abc[1], nil).Pool("j", "j", nil)
	assert.Equal(t, CodeNoLeader, Decide(Leader, true, v, "j").Code, "decision")
	assert.Empty(t, v.Alternates("j"), "alternates")
}

func TestAlternatesAreHealthyAndRanked(t *testing.T) {
	a, b, c := abc[0], abc[1], abc[2]
	impaired := func(s *State) { s.Impaired = true }
	for name, test := range map[string]struct {
		view  *View
		nodes Selector
		want  []string
	}{
		"all":                     {view: lacking(a, nil), want: abc},
		"a selector":              {view: lacking(a, nil), nodes: Selector{"!" + b}, want: []string{a, c}},
		"drained":                 {view: lacking(a, nil, b, c), want: []string{a}},
		"impaired":                {view: converged(a, abc, impaired), want: []string{b, c}},
		"not ready":               {view: lacking(a, map[string]Lacks{c: {"j": "no user"}}), want: []string{a, b}},
		"not ready for other job": {view: lacking(a, map[string]Lacks{c: {"k": "no user"}}), want: abc},
		"a lease":                 {view: onLease(b, abc, a), want: []string{b, c}},
	} {
		t.Run(name, func(t *testing.T) {
			got := test.view.Pool("chain", "j", test.nodes).Alternates("j")
			assert.ElementsMatch(t, test.want, got, "alternates")
			for i := range got {
				assert.Equal(t, rendezvous("chain", slices.Clone(got[i:])), got[i], "alternate number %d", i)
			}
		})
	}
}
