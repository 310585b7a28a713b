package command

import (
	"time"

	"github.com/yacron2/yacron2/internal/timetext"
)

// clockMargin is the margin for comparing times from the clocks of different machines.
const clockMargin = time.Minute

// boundOption returns the arguments that give a bound to an option, or none if the bound is zero.
func boundOption(name string, b *timetext.Bound) []string {
	if b.IsZero() {
		return nil
	}
	return []string{name, b.String()}
}
