// Package onethread runs the tests that import it on one thread if the race detector is on.
//
// The timers of a synctest bubble share one context of the detector, which can crash if two threads run them at once
// (Go 1.26). Races are found on one thread too.
package onethread
