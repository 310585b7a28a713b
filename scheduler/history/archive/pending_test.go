package archive

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

func inFile(t *testing.T, a *Archive, r history.Record) (found bool) {
	check(t, a.file.view(func(t *txn) error {
		found = t.has(seriesOf(r), positionOf(r))
		return nil
	}))
	return found
}

func TestRecordsArePendingUntilTheyAreOldOrEvicted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := openOld(t)
		fill(t, a)
		a.Start()
		records := runs("a", 0, 2, history.Success)
		a.Keep(records[0])
		<-time.After(writeEvery / 2)
		if inFile(t, a, records[0]) {
			t.Error("a single record was written early")
		}
		<-time.After(writeEvery)
		if !inFile(t, a, records[0]) {
			t.Error("an old record is pending")
		}

		a.Keep(records[1])
		a.Evicted(records[1])
		<-time.After(2 * writeGap)
		if !inFile(t, a, records[1]) {
			t.Error("an evicted record is pending")
		}
	})
}

func TestFrequentJobIsWrittenBeforeTheHistoryEvictsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := openOld(t)
		fill(t, a)
		a.Start()
		records := runs("a", 0, history.DefaultLimits().RunsPerJob, history.Success)
		for _, r := range records {
			check(t, a.cfg.Recent.AddRun(*r.Run))
			<-time.After(time.Second)
		}
		if !inFile(t, a, records[0]) {
			t.Error("the next run would evict a pending record")
		}
	})
}

func TestComparisonLeavesRecordsPending(t *testing.T) {
	a := openOld(t)
	peer := openOld(t)
	record := ran("a", 1, history.Success)
	fill(t, peer, record)
	fill(t, a)
	a.Keep(record)
	if sent := pull(t, a, peer) + pull(t, peer, a); sent != 0 || inFile(t, a, record) {
		t.Errorf("%d records were sent, or the pending one was written", sent)
	}

	check(t, a.Close())
	next := open(t, Config{Dir: a.cfg.Dir})
	wantRecords(t, all(t, next, Query{}), record)
	check(t, next.file.view(func(tx *txn) error {
		if next.cursorOf(tx, peer.cfg.Dir).After == 0 {
			t.Error("the cursor was not stored")
		}
		return nil
	}))
}
