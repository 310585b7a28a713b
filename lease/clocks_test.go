package lease

import (
	"testing"
	"time"
)

func TestIsOutlier(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		offsets []time.Duration
		want    bool
	}{
		"one other node":      {[]time.Duration{600 * s}, false},
		"two agree":           {[]time.Duration{-600 * s, -620 * s}, true},
		"all three differ":    {[]time.Duration{600 * s, 700 * s}, false},
		"one is close enough": {[]time.Duration{30 * s, 40 * s}, false},
		"two against two":     {[]time.Duration{0, 600 * s, 600 * s}, false},
		"three against two":   {[]time.Duration{0, 600 * s, 600 * s, 610 * s}, true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := isOutlier(c.offsets); got != c.want {
				t.Errorf("got %t", got)
			}
		})
	}
}
