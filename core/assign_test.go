package core

import (
	"testing"

	"pgregory.net/rapid"
)

// In whichever order chains ask, no two get the same firing, and a firing after all others is never refused.
func TestEachFiringIsAssignedOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var s State
		given, newest := make(map[Time]string), Time(0)
		for range 60 {
			chain, firing := rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "chain"), rapid.Int64Range(1, 40).Draw(t, "firing")
			at := Time(firing)
			switch ours := s.Assignments.assign(chain, at); {
			case ours && given[at] != "" && given[at] != chain, !ours && at > newest, len(s.Assignments) > assignmentsKept:
				t.Fatalf("%s asks for %d, which %q had: %t, %+v", chain, at, given[at], ours, s.Assignments)
			case ours:
				given[at], newest = chain, max(newest, at)
			}
		}
	})
}

// A monthly step must not need a new key each time, which a full Lease would refuse.
func TestAssignmentsLastAsLongAsTheirJob(t *testing.T) {
	s := State{Assignments: []Assignment{{Span{hour, hour}, "first"}}}
	for _, exists := range []bool{true, false} {
		in := owner(2*hour + Retention)
		in.JobIsInOtherChain = exists
		if kept := len(Plan(&Chain{Key: "step", Timetable: Never}, s, in).State.Encode("step")) > 0; kept != exists {
			t.Errorf("the job exists: %t; its state is kept: %t", exists, kept)
		}
	}
}
