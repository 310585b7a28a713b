package election

import "testing"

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
