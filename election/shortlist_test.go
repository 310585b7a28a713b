package election

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var webTag = Selector{"web"}

// voterOfPool returns the state of the voter a, which agrees with the voter b and with some confined workers.
func voterOfPool(size int) (s State, workers []string) {
	s = State{NodeName: "a", InstanceID: "a", ElectLeader: true, ConfiguredSize: 3}
	s.SetLacks(nil)
	s.Peers = []Peer{{NodeName: "b", InstanceID: "b", Status: StatusAgreed, MutualAgreeing: []string{"a"}}}
	for i := range size {
		name := fmt.Sprintf("web%03d", i)
		workers = append(workers, name)
		s.Peers = append(s.Peers, Peer{
			NodeName: name, InstanceID: name, Status: StatusAgreed, Tags: webTag, Worker: true, Confined: true, MutualAgreeing: []string{"a", "b"},
		})
	}
	return s, workers
}

// harm gives each worker each kind of fault with a probability.
func harm(s *State, random *rand.Rand, probability float64) {
	var lacking State
	lacking.SetLacks(Lacks{"job": "no user"})
	for i := range s.Peers[1:] {
		p := &s.Peers[1+i]
		for _, fault := range []func(){
			func() { p.Status = StatusUnreachable },
			func() { p.Status = StatusSyncing },
			func() { p.MutualAgreeing = []string{"a"} },
			func() { p.Stopping = true },
			func() { p.Impaired = true },
			func() { p.Readiness = lacking.Readiness },
			func() { s.Drained = append(s.Drained, p.NodeName) },
		} {
			if random.Float64() < probability {
				fault()
			}
		}
	}
}

// withOnly returns a copy of a state that has only some of the workers.
func withOnly(s State, workers []string) State {
	s.Peers = slices.DeleteFunc(slices.Clone(s.Peers), func(p Peer) bool { return p.Worker && !slices.Contains(workers, p.NodeName) })
	return s
}

// switching returns a copy of a state in which differences between the jobs do not count.
func switching(s State) State {
	s.Peers = slices.Clone(s.Peers)
	for i := range s.Peers {
		if s.Peers[i].Status == StatusSyncing {
			s.Peers[i].Status = StatusAgreed
		}
	}
	return s
}

func TestShortlistYieldsTheOwnersOfTheWholePool(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for i := range 500 {
		s, workers := voterOfPool(40)
		harm(&s, random, random.Float64()*0.7)
		key := fmt.Sprint("key-", i)
		short := withOnly(s, NewView(s).Shortlist([]Ranking{{Job: "job", Workers: Rank(key, workers), Count: 3}}, false))

		whole, part := NewView(s).Pool(key, "job", webTag), NewView(short).Pool(key, "job", webTag)
		require.Equal(t, whole.JobOwner(key), part.JobOwner(key), "owner of a Leader job in case %d", i)
		require.Equal(t, whole.AvailableOwner(key), part.AvailableOwner(key), "owner of a PreferLeader job in case %d", i)
		all, known := whole.Alternates("job"), part.Alternates("job")
		require.Equal(t, all[:min(3, len(all))], known[:min(3, len(known))], "first alternates in case %d", i)
	}
}

func TestShortlistKeepsTheOwnerDuringASwitch(t *testing.T) {
	s, workers := voterOfPool(40)
	for i := range s.Peers[1:30] {
		s.Peers[1+i].Status = StatusSyncing
	}
	short := withOnly(s, NewView(s).Shortlist([]Ranking{{Job: "job", Workers: workers, Count: 3}}, false))
	assert.Equal(t, workers[0], NewView(switching(short)).Among(webTag).Leader(), "owner")
}

func TestShortlistDoesNotGrowWithThePool(t *testing.T) {
	s, workers := voterOfPool(500)
	for i := range s.Peers[100:] {
		s.Peers[100+i].Status = StatusUnreachable
	}
	v, rankings := NewView(s), []Ranking{{Job: "job", Workers: workers, Count: 3}}
	assert.Equal(t, workers[:3], v.Shortlist(rankings, false), "shortlist")
	assert.Empty(t, v.FirstMissing(rankings), "missing workers of a job that needs a majority")
	rankings[0].RunsAlone = true
	assert.Equal(t, []string{"web099"}, v.FirstMissing(rankings), "missing workers of a job that can run alone")
}

func TestWhichNodesAViewOmits(t *testing.T) {
	s, _ := voterOfPool(1)
	assert.False(t, NewView(s).Omits("other"), "a complete view should omit nothing")
	s.Shortlisted, s.RemovedHolders = true, []string{"gone"}
	for node, want := range map[string]bool{"other": true, "gone": false, "web000": false, "a": false, "": false} {
		assert.Equal(t, want, NewView(s).Omits(node), "%q is omitted", node)
	}
}
