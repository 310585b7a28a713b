package archive

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
)

// oldFailures returns records as versions up to 0.10 have written them.
func oldFailures(from, n int) (records []history.Record) {
	for i := range n {
		records = append(records, with(ran("a", from+i, history.Failure), func(r *history.Run) {
			r.ExitCode, r.FailReason = new(3), "failsWhen=nonzeroReturn and retcode=3"
		}))
	}
	return records
}

func wantCauses(t *testing.T, a *Archive, n int) {
	t.Helper()
	records := all(t, a, Query{})
	require.Len(t, records, n, "records")
	for _, r := range records {
		assert.Equal(t, "exited with code 3", r.Run.Cause(), "cause of run %s", r.Run.ID)
	}
}

func TestMigrationContinuesAfterACrashAndADowngrade(t *testing.T) {
	a := openOld(t)
	cfg := a.cfg
	a.file.isMigrated = false // Earlier versions do not advance keyMigrated.
	fill(t, a, oldFailures(0, 5)...)
	require.NoError(t, a.file.update(func(tx *txn) error {
		assert.False(t, tx.migrateNext(2), "the first transaction should leave work")
		return nil
	}))
	require.NoError(t, a.Close())

	a = open(t, cfg)
	wantCauses(t, a, 5)
	a.file.isMigrated = false
	fill(t, a, oldFailures(5, 1)...)
	require.NoError(t, a.Close())
	wantCauses(t, open(t, cfg), 6)
}

func TestSnapshotOfAnEarlierVersionIsMigrated(t *testing.T) {
	old, a := openOld(t), openOld(t)
	fill(t, old, oldFailures(0, 2)...)
	_, err := a.Restore(t.Context(), bytes.NewReader(saved(t, old)), func(int) {})
	require.NoError(t, err)
	wantCauses(t, a, 2)
}
