//go:build race

package lease

import "runtime"

// The timers of a synctest bubble share one context of the race detector, which can crash if two threads run
// them at once (Go 1.26). The simulation has enough timers for that. Races are found on one thread too.
func init() { runtime.GOMAXPROCS(1) }
