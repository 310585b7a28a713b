package cluster

import (
	"math"
	"math/big"
	"testing"

	"pgregory.net/rapid"
)

// TestSizeIsBinomial counts, in exact fractions, over all sets of nodes that are up.
func TestSizeIsBinomial(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		nodes := rapid.IntRange(1, 11).Draw(t, "nodes")
		percent := rapid.Int64Range(1, 999).Draw(t, "permille")
		up, down := big.NewRat(percent, 1000), big.NewRat(1000-percent, 1000)
		skips := new(big.Rat)
		for set := range 1 << nodes {
			chance, there := big.NewRat(1, 1), 0
			for i := range nodes {
				if set>>i&1 == 1 {
					chance.Mul(chance, up)
					there++
				} else {
					chance.Mul(chance, down)
				}
			}
			if 2*there <= nodes {
				skips.Add(skips, chance)
			}
		}
		want, _ := skips.Float64()
		got := sizeOf(nodes, float64(percent)/1000, 1)
		if math.Abs(got.Skips-want) > 1e-9*want {
			t.Errorf("the probability of a skip is %g, want %g", got.Skips, want)
		}
		if sum := got.Runs + got.Skips; math.Abs(sum-1) > 1e-12 {
			t.Errorf("the probabilities of a run and a skip add up to %g, want 1", sum)
		}
		if got.Skipped != got.Skips {
			t.Errorf("got %g skipped firings out of one, want %g", got.Skipped, got.Skips)
		}
	})
}
