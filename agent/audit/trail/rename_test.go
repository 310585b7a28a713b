package trail

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/core"
)

func TestSameSetMeansADifferentJobAfterItsNameWasTaken(t *testing.T) {
	names := core.NewNames([]core.Naming{
		{Name: "b", ID: "a", Key: "b", From: "a", At: 2000},
		{Name: "a", ID: "a~new", Key: "a~new", At: 3000, Predecessor: "a", Taken: 3000},
	})
	loads := []audit.ConfigLoad{{SetID: "first", At: core.Time(4000).UTC()}, {SetID: "first", At: core.Time(1000).UTC()}}
	read := withPresentNames(func(string) (audit.ScheduleSet, bool) { return audit.ScheduleSet{{Jobs: []string{"a"}}}, true }, names, loads)
	for i, want := range []string{"a", "b"} {
		set, _ := read(loads[i].SetID)
		assert.Equal(t, audit.ScheduleSet{{Jobs: []string{want}}}, set, "set of the load at %v", loads[i].At)
	}
}
