package history

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Nodes that receive the same decisions agree, whatever their order, and even if they get some of them twice or from each other.
func TestDecisionsConverge(t *testing.T) {
	now := time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		soon := func() time.Time { return now.Add(time.Duration(1+r.IntN(4)) * time.Hour) }
		name, revision := func() string { return string(rune('a' + r.IntN(3))) }, func() uint64 { return r.Uint64N(3) }
		silence := func() Silence {
			return Silence{Match: name(), Since: now, Until: soon(), By: name(), Revision: revision()}
		}
		checkConvergence(t, r, now, silence, func(db *DB) ([]Silence, func([]Silence)) {
			return db.Silences().All(), func(list []Silence) { db.Silences().Merge(list) }
		})
		period := func() PlannedPeriod {
			return PlannedPeriod{Kind: PlannedPause, Match: name(), From: now.Add(time.Hour), Until: soon(), By: name(), Revision: revision()}
		}
		checkConvergence(t, r, now, period, func(db *DB) ([]PlannedPeriod, func([]PlannedPeriod)) {
			return db.Planned().All(), func(list []PlannedPeriod) { db.Planned().Merge(list) }
		})
		pause := func() ClusterPause {
			return ClusterPause{Job: name(), Since: now.Add(-time.Duration(r.IntN(9)) * time.Minute), Until: soon(), Revision: revision()}
		}
		checkConvergence(t, r, now, pause, func(db *DB) ([]ClusterPause, func([]ClusterPause)) {
			return db.Pauses.Cluster(), func(list []ClusterPause) { db.Pauses.Merge(list) }
		})
	}
}

func checkConvergence[T any](t *testing.T, r *rand.Rand, now time.Time, draw func() T, access func(*DB) (all []T, merge func([]T))) {
	t.Helper()
	var decisions []T
	for range 8 {
		decisions = append(decisions, draw())
	}
	merged := func(lists ...[]T) []T {
		db := NewMemoryWith(DefaultLimits(), func() time.Time { return now })
		for _, list := range lists {
			_, merge := access(db)
			merge(slices.Clone(list))
		}
		all, _ := access(db)
		return all
	}
	want := merged(decisions)
	r.Shuffle(len(decisions), func(i, j int) { decisions[i], decisions[j] = decisions[j], decisions[i] })
	require.Equal(t, want, merged(decisions, decisions[:3]), "decisions in a different order")
	require.Equal(t, want, merged(merged(decisions[:4]), merged(decisions[4:])), "decisions that two other nodes have merged")
}
