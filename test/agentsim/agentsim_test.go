package agentsim

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"testing/synctest"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

var setups = []setup{
	{name: "single", size: 1},
	{name: "gossip", size: 3},
	{name: "spread", size: 3, spread: true},
	{name: "wipes", size: 3, pools: true, wipes: true},
	{name: "five", size: 5, spread: true, wipes: true},
	{name: "volatile", size: 3, wipes: true, volatile: true},
	{name: "resize", size: 5, resizes: true},
	{name: "regroup", size: 3, regroups: true},
	{name: "single-regroup", size: 1, regroups: true},
	{name: "store", size: 3, leases: true, page: 12 << 10},
	{name: "store-wipes", size: 3, pools: true, leases: true, wipes: true},
	{name: "store-volatile", size: 2, leases: true, wipes: true, volatile: true},
	{name: "migrate", size: 3, migrates: true},
	{name: "roster", size: 4, pools: true, joins: true},
	{name: "roster-wipes", size: 3, joins: true, wipes: true},
	{name: "maintenance", size: 3, pools: true, maintained: true},
	{name: "roster-maintenance", size: 5, spread: true, joins: true, maintained: true},
	{name: "apply-maintenance", size: 3, spread: true, applies: true, maintained: true},
	{name: "store-maintenance", size: 3, leases: true, maintained: true},
	{name: "store-pool-maintenance", size: 3, pools: true, leases: true, maintained: true},
	{name: "apply", size: 3, applies: true},
	{name: "apply-wipes", size: 3, applies: true, spread: true, wipes: true},
	{name: "single-mixed", size: 1, mixed: true},
	{name: "mixed", size: 3, mixed: true},
	{name: "slow", size: 3, slow: true},
	{name: "slow-wipes", size: 3, slow: true, spread: true, wipes: true},
	{name: "store-slow", size: 3, pools: true, slow: true, leases: true, wipes: true},
}

// TestAgents runs each setup with YACRON2_SIM_RUNS seeds, from YACRON2_SIM_SEED on.
func TestAgents(t *testing.T) {
	for _, seed := range testutil.Seeds(1) {
		for _, s := range setups {
			if testing.Short() && (s.size > 1 || s.mixed) {
				continue
			}
			s.hasParts = !s.mixed
			t.Run(fmt.Sprint(s.name, "-", seed), func(t *testing.T) { play(t, s, seed, (*world).planAll) })
		}
	}
}

// play makes one run in a bubble of its own.
func play(t *testing.T, s setup, seed uint64, plan func(*world)) {
	// Libraries pool timers, which must not pass from one bubble to the next. This empties the pools.
	runtime.GC()
	runtime.GC()
	synctest.Test(t, func(t *testing.T) {
		if w := simulate(t, s, seed, plan); t.Failed() {
			file := filepath.Join(t.ArtifactDir(), "log")
			testutil.Must(t, os.WriteFile(file, []byte(w.log.String()), 0o600))
			t.Logf("with -artifacts, the log is kept in %s", file)
		}
	})
}
