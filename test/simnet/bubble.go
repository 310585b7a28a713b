package simnet

import (
	"runtime"
	"testing"
	"testing/synctest"
)

// Bubble is synctest.Test for code that uses yamux, in a package whose other tests use real time. No other test may run
// at the same time.
func Bubble(t *testing.T, test func(*testing.T)) {
	t.Helper()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // Package onethread explains why.
	emptyPools()
	defer emptyPools()
	synctest.Test(t, test)
}

// emptyPools empties every sync.Pool. yamux pools its timers, which must neither enter nor leave a bubble.
func emptyPools() {
	runtime.GC()
	runtime.GC()
}
