package election

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// After cluster init, peers declare no size.
func TestOutvotedByAMajorityWithOtherJobs(t *testing.T) {
	for _, declared := range []int{3, 0} {
		for want, agreeing := range map[bool][]string{true: {"c"}, false: nil} {
			v := NewView(State{NodeName: "a", JobSetID: "v1:old", ElectLeader: true, ConfiguredSize: 3, Peers: []Peer{
				{Host: "b:1", NodeName: "b", Status: StatusDrifted, JobSetID: "v1:new", DeclaredSize: declared, MutualAgreeing: agreeing},
				{Host: "c:1", NodeName: "c", Status: StatusUnreachable},
			}})
			if v.Outvoted() != want {
				t.Errorf("size %d, b agrees with %v: outvoted is %t", declared, agreeing, !want)
			}
		}
	}
}

func TestFollowerOfALeaseKnowsThatItHasTheJobsOfTheCluster(t *testing.T) {
	leader := []Candidate{{NodeName: "b"}}
	for name, c := range map[string]struct {
		lease Lease
		want  bool
	}{
		"holder":            {Lease{Fresh: true, Own: true, Holder: "a"}, true},
		"same jobs":         {Lease{Fresh: true, Holder: "b", Candidates: leader}, true},
		"different jobs":    {Lease{Fresh: true, Holder: "b", Candidates: leader, Differing: []string{"a"}}, false},
		"unknown leader":    {Lease{Fresh: true, Holder: "b"}, false},
		"unreachable store": {Lease{Holder: "b", Candidates: leader}, false},
	} {
		assert.Equal(t, c.want, NewView(State{NodeName: "a", Lease: &c.lease}).HasJobsOfCluster(), name)
	}
}
