package testutil

import (
	"os"
	"strconv"
)

// Seeds returns the seeds of a random test: YACRON2_SIM_RUNS of them, or else n, from YACRON2_SIM_SEED or 0 on.
func Seeds(n int) (seeds []uint64) {
	first, _ := strconv.ParseUint(os.Getenv("YACRON2_SIM_SEED"), 10, 64)
	if runs, err := strconv.Atoi(os.Getenv("YACRON2_SIM_RUNS")); err == nil {
		n = runs
	}
	for seed := first; len(seeds) < n; seed++ {
		seeds = append(seeds, seed)
	}
	return seeds
}
