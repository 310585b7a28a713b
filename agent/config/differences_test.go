package config

import (
	"slices"
	"testing"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestChangedKeys(t *testing.T) {
	ours := jobspec.Job{Name: "a", Command: jobspec.Command{Line: "true"}, Shell: "/bin/sh", CPULimit: 1}
	theirs := ours
	theirs.CPULimit, theirs.Nice, theirs.SaveLimit = 0, 5, 10
	want := []string{"cpuLimit", "nice", "saveLimit"}
	for range 100 { // the result must not depend on map order
		if got := ChangedKeys(&ours, keySums(&theirs)); !slices.Equal(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	}
}
