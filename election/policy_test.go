package election

import (
	"testing"
)

func TestWordsOfActionsAndOutcomes(t *testing.T) {
	for a, want := range map[Action]string{Skip: "skip", Run: "run", Defer: "defer", Abandon: "abandon"} {
		if a.String() != want {
			t.Errorf("%d: %s", int(a), a)
		}
	}
	for o, want := range map[Outcome]string{Pending: "pending", Granted: "granted", Denied: "denied"} {
		if o.String() != want {
			t.Errorf("%d: %s", int(o), o)
		}
	}
}
