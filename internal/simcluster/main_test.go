//go:build !race

package simcluster

import (
	"runtime"
	"runtime/debug"
	"testing"
)

// A simulation is almost sequential and has a small heap, so these settings save 40 % of its CPU time.
// Under the race detector it uses all cores.
func TestMain(m *testing.M) {
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(400)
	m.Run()
}
