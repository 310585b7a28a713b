package archive

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
)

func TestReadYieldsOneSourceAcrossPages(t *testing.T) {
	a := openOld(t)
	wanted := runs("a", 0, 60, history.Success)
	fill(t, a, slices.Concat(wanted, runs("b", 0, 60, history.Success))...)
	subsets, err := a.Split("")
	require.NoError(t, err)
	var got []history.Record
	for r, err := range a.Read(subsets[Source{"a", wanted[0].Node()}], minute(5), minute(55)) {
		require.NoError(t, err)
		got = append(got, r)
	}
	wantRecords(t, got, wanted[5:55]...)
}

func TestLateRunsInSteps(t *testing.T) {
	a := openOld(t)
	records := runs("a", 0, 20, history.Success)
	startAt := func(i int, at time.Time) { records[i].Run.StartedAt, records[i].Run.FinishedAt = at, at }
	startAt(3, minute(50))
	startAt(4, minute(12)) // late, but within the period
	startAt(11, minute(60))
	startAt(17, minute(70)) // its firing is after the period
	fill(t, a, records...)
	for _, limit := range []int{1, 4, linksPerStep} {
		late, err := a.lateRunsInSteps(minute(1), minute(15), limit)
		require.NoError(t, err)
		ids := lists.Map(late, func(r history.Record) string { return r.Run.ID })
		assert.ElementsMatch(t, []string{records[3].Run.ID, records[11].Run.ID}, ids, "late runs in steps of %d", limit)
	}
}
