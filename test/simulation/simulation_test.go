package simulation

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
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
			if i%12 != 0 { // make test runs a smaller sample
				testutil.Costly(t)
			}
			t.Parallel()
			faults, starts, digest := 0, 0, uint64(0)
			for _, seed := range seeds {
				w := simulate(s, seed)
				if len(w.violations) > 0 {
					t.Errorf("seed %d of %s: %s", seed, s.name, strings.Join(w.violations[:min(3, len(w.violations))], "\n"))
					if os.Getenv("YACRON2_MUTANT") != "" {
						return // One seed is enough to catch a mutant.
					}
				}
				faults, starts = faults+w.faults, starts+len(w.processes)
				digest ^= w.trace.Sum64()
			}
			t.Logf("%s: %d runs, %d faults, %d starts, digest %016x", s.name, len(seeds), faults, starts, digest)
		})
	}
}

func TestEqualSeedsGiveEqualTraces(t *testing.T) {
	testutil.Costly(t)
	for i, s := range scenarios {
		if testing.Short() && i%13 != 2 {
			continue
		}
		a, b, other := simulate(s, 1), simulate(s, 1), simulate(s, 2)
		assert.Equal(t, a.trace.Sum64(), b.trace.Sum64(), "%s: trace with the same seed", s.name)
		assert.Equal(t, a.serial, b.serial, "%s: last serial number with the same seed", s.name)
		assert.NotEqual(t, a.trace.Sum64(), other.trace.Sum64(), "%s: trace with a different seed", s.name)
	}
}
