package simulation

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/testutil"
)

// TestScenarios runs each scenario with fixed seeds. YACRON2_SIM_SEED names the first one, and
// YACRON2_SIM_RUNS how many there are. YACRON2_SIM_TRACE=1 prints what happens.
func TestScenarios(t *testing.T) {
	seeds := testutil.Seeds(10)
	if testing.Short() {
		seeds = testutil.Seeds(1)
	}
	for i, s := range scenarios {
		if testing.Short() && i%3 != 0 {
			continue
		}
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			began, faults, starts := time.Now(), 0, 0
			for _, seed := range seeds {
				w := simulate(s, seed)
				if len(w.violations) > 0 {
					t.Fatalf("seed %d: %s", seed, strings.Join(w.violations[:min(3, len(w.violations))], "\n"))
				}
				faults, starts = faults+w.faults, starts+len(w.processes)
			}
			days := float64(len(seeds)) * float64(end-begin) / float64(24*time.Hour.Milliseconds())
			t.Logf("%d runs, %d faults, %d starts; %.2f cluster-days a minute", len(seeds), faults, starts, days/time.Since(began).Minutes())
		})
	}
}

// These seeds found defects.
func TestEarlierFindings(t *testing.T) {
	testutil.Long(t, "each seed is a whole run")
	for _, c := range []struct {
		defect, scenario string
		seed             uint64
	}{
		{"a backfill while the clock was ahead closed the gap", "single, clock ahead and back", 0},
		{"the earlier silence of a holder made its new run lost", "store", 26},
		{"a new owner did not record the outcomes that it had stored itself", "single", 57},
		{"a request took the place of a firing that was not decided yet", "store, disks lost, one dies", 16},
		{"a step of the clock let a request be applied twice", "store, all clocks ahead and back", 8},
		{"a request for a future firing raised the token above the next fence", "gossip of 5, disks lost, two clocks wrong", 22},
		{"a clock that was set back with a lost disk gave too low a fence", "gossip, disks lost, a clock wrong", 7080},
		{"a step of the clock let an approval be refused after it was applied", "gossip, all clocks ahead and back", 7076},
		{"a new leader waited for ever for the newest values of keys that kept changing", "gossip, members change", 7128},
		{"an approval was applied again after its state was lost", "gossip of 5, disks lost, two clocks wrong", 20386},
		{"an approval was refused after its receipt had expired while the clocks were ahead", "store, all clocks ahead and back", 10445},
		{"a repeated approval took the place of a future firing", "gossip, disks lost, a clock wrong", 60946},
		{"a copy with another holder hid that the holder of a run was alive", "gossip of 5, two die", 10456},
		{"a node with another schedule and a fast clock closed the gap", "store, mixed jobs, all clocks ahead and back", 200116},
		{"a job that left while the clock was ahead ran what it had missed", "single, mixed jobs, reloads, clock ahead and back", 300142},
		{"a job that left was recorded as missed for a firing that ran early", "single, clock a little ahead and back", 300052},
	} {
		s := scenarios[slices.IndexFunc(scenarios, func(s scenario) bool { return s.name == c.scenario })]
		if w := simulate(s, c.seed); len(w.violations) > 0 {
			t.Errorf("%s: %s", c.defect, w.violations[0])
		}
	}
}

func TestEqualSeedsGiveEqualTraces(t *testing.T) {
	for i, s := range scenarios {
		if testing.Short() && i%13 != 2 {
			continue
		}
		a, b, other := simulate(s, 1), simulate(s, 1), simulate(s, 2)
		if a.trace.Sum64() != b.trace.Sum64() || a.serial != b.serial || a.trace.Sum64() == other.trace.Sum64() {
			t.Errorf("%s: traces %x and %x, and %x with another seed", s.name, a.trace.Sum64(), b.trace.Sum64(), other.trace.Sum64())
		}
	}
}
