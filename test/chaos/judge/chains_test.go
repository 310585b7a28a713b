package judge

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// The round of second 60 is ready at second 61, and its step runs before the step of an older round.
func TestStepTakesTheOldestRoundThatIsReady(t *testing.T) {
	for name, c := range map[string]struct {
		olderIsReady, stepStarts float64
		broken                   []string
	}{
		"the older round is ready first":          {60.9, 61.5, []string{"chain-order"}},
		"it is ready long before the step starts": {62, 64.5, []string{"chain-order"}},
		"it is ready while the step starts":       {61.4, 61.5, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := healthy().erase("step").erase("tidy")
			w.run("first", "a", 30, 1, c.olderIsReady-1, 0)
			w.run("step", "a", 60, 1, c.stepStarts, 0)
			w.run("step", "a", 30, 1, 70, 0)
			w.Setup.Rules = []string{"chain-order"}
			assert.Equal(t, c.broken, w.broken(), "broken rules")
		})
	}
}
