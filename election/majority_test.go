package election

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// runners returns the nodes that decide to run a job, each with its own view narrowed.
func runners(policy Policy, views map[string]*View, narrow func(*View) *View) (nodes string) {
	for node := range strings.SplitSeq("abxyz", "") {
		if Decide(policy, true, narrow(views[node]), "job").Action == Run {
			nodes += node
		}
	}
	return nodes
}

func TestOwnersWithAMajorityArePreferred(t *testing.T) {
	for _, tt := range []struct {
		why, links, otherJobs, nodes string
		want                         string // includes the nodes that try in vain
	}{
		{"a healthy pool", "axyz bxyz", "", "web", "a"},
		{"the owner reaches one voter", "ax bxyz", "", "web", "ab"},
		{"and the other worker", "abx bxyz", "", "web", "ab"},
		{"a voter can take over", "ax xyz", "", "a y", "ay"},
		{"a different worker reaches one voter", "axyz bx", "", "web", "a"},
		{"no candidate has a majority", "ax bx xyz", "", "web", "a"},
		{"no node has a majority", "xy", "y", "", "xyz"},
	} {
		narrow := func(v *View) *View { return v.Among(strings.Fields(tt.nodes)).PreferringMajority() }
		assert.Equal(t, tt.want, runners(PreferLeader, viewsWithWorkers(tt.links, tt.otherJobs), narrow), tt.why)
	}
}

func TestOwnerIsKnownIfNoCandidateHasAMajority(t *testing.T) {
	voter := viewsWithWorkers("ax xyz", "")["x"]
	assert.Equal(t, "a", voter.Among(Selector{"web"}).PreferringMajority().AvailableLeader(), "owner")
}

func TestConflictDoesNotStopAJobThatPrefersAMajority(t *testing.T) {
	v := converged(abc[0], abc, func(s *State) { s.Peers[1].DeclaredSize = 5 })
	assert.True(t, v.Conflict(), "the sizes should conflict")
	assert.Equal(t, Run, Decide(PreferLeader, true, v.PreferringMajority(), "job").Action, "action")
}

func TestSlowNodesOwnJobsLast(t *testing.T) {
	for _, tt := range []struct{ slow, nodes, want string }{
		{"a", "web", "b"},
		{"ab", "web", "a"},
		{"a", "a", "a"},
		{"x", "", "y"},
		{"xyz", "", "x"},
	} {
		views := viewsWithStates("axyz bxyz", func(s *State) { s.Slow = strings.Contains(tt.slow, s.NodeName) })
		for _, policy := range []Policy{Leader, PreferLeader} {
			got := runners(policy, views, func(v *View) *View { return v.Among(strings.Fields(tt.nodes)) })
			assert.Equal(t, tt.want, got, "nodes that run a %s job on [%s] while %s is slow", policy, tt.nodes, tt.slow)
		}
	}
}
