package core

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// A node of version 0.10 runs a renamed job from the state of its new name.
func TestFiringThatTheStateOfTheNewNameHasDecidedDoesNotStart(t *testing.T) {
	for isAssigned, want := range map[bool]int{true: 1, false: 0} {
		chain := hourly("j", 2)
		chain.Jobs[0].NamingKey = "new-name"
		in := owner(hour + 1000)
		in.AssignedFirings[Mark{"new-name", hour}] = isAssigned
		ran, _ := drain(chain, &State{Progress: Progress{Timetable: 2, Decided: hour / 2, Next: hour}}, in)
		assert.Len(t, ran, want, "runs if the firing is assigned: %v", isAssigned)
	}
}
