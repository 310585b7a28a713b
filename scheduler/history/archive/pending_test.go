package archive

import (
	"cmp"
	"fmt"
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

// A peer can get an evicted record only from the file, so it must not have to wait for the next write.
func TestAnswerToAPeerWritesEvictedRecords(t *testing.T) {
	a := openOld(t)
	fill(t, a)
	record := ran("a", 0, history.Success)
	a.Keep(record)
	for _, isEvicted := range []bool{false, true} {
		if isEvicted {
			a.Evicted(record)
		}
		_, err := a.Answer(Request{})
		check(t, err)
		if got := inFile(t, a, record); got != isEvicted {
			t.Errorf("the record is in the file: %v, want %v", got, isEvicted)
		}
	}
}

func TestAWholeBatchIsWrittenSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := openOld(t)
		fill(t, a)
		a.Start()
		var record history.Record
		for i := range maxBatch { // Each has its own job, so that the history would evict none.
			record = ran(fmt.Sprint("job-", i), i, history.Success)
			a.Keep(record)
		}
		<-time.After(2 * writeSoon)
		if !inFile(t, a, record) {
			t.Error("the batch is pending")
		}
	})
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

func TestOnlyFrequentJobsAreWrittenBeforeTheHistoryEvictsThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := openOld(t)
		fill(t, a)
		a.Start()
		rare := ran("rare", 0, history.Success)
		check(t, a.cfg.Recent.AddRun(*rare.Run))
		records := runs("a", 0, history.DefaultLimits().RunsPerJob, history.Success)
		for _, r := range records {
			check(t, a.cfg.Recent.AddRun(*r.Run))
			<-time.After(time.Second)
		}
		if !inFile(t, a, records[0]) {
			t.Error("the next run would evict a pending record")
		}
		if inFile(t, a, rare) {
			t.Error("the record of a different job was written early")
		}
	})
}

func TestHostsWithEqualJobNamesDoNotCauseEarlyWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := openOld(t)
		fill(t, a)
		a.Start()
		var first history.Record
		for i := range 2 * history.DefaultLimits().RunsPerJob {
			node := fmt.Sprint("host-", i)
			r := with(ran("own", 0, history.Success), func(r *history.Run) { r.ID, r.Node, r.HostJob = r.ID+node, node, true })
			a.cfg.Recent.Replica.Merge(history.Batch{ReplicaID: node, Node: node, Upto: 1, Entries: []history.Entry{{Number: 1, Run: r.Run}}})
			first = cmp.Or(first, r)
		}
		<-time.After(writeEvery / 2)
		if inFile(t, a, first) {
			t.Error("a record was written early, although each host has its own limit")
		}
		<-time.After(writeEvery)
		if !inFile(t, a, first) {
			t.Error("an old record is pending")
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
