package election

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestWordsOfActionsAndOutcomes(t *testing.T) {
	for a, want := range map[Action]string{Skip: "skip", Run: "run", Defer: "defer", Abandon: "abandon"} {
		assert.Equal(t, want, a.String(), "name of action %d", int(a))
	}
	for o, want := range map[Outcome]string{Pending: "pending", Granted: "granted", Denied: "denied"} {
		assert.Equal(t, want, o.String(), "name of outcome %d", int(o))
	}
}
