package archive

import (
	"fmt"
	"testing"

	"github.com/yacron2/yacron2/scheduler/history"
)

func missedOn(node string) history.Record {
	r := missed("own", 1)
	r.Missed.Node, r.Missed.Once, r.Missed.HostJob = node, false, true
	return r
}

func TestRecordsOfOtherHostsAreNotDecoded(t *testing.T) {
	a := open(t, Config{})
	for i := range 20 {
		fill(t, a, missedOn(fmt.Sprint("host-", i)))
	}
	check(t, a.file.view(func(tx *txn) error {
		related := tx.related(missedOn("host-7"))
		if len(related) != 1 || related[0].Node() != "host-7" {
			t.Errorf("got %d related records, want only that of the same host", len(related))
		}
		return nil
	}))
}

func TestLinksWithoutANodeStillMatch(t *testing.T) {
	a := open(t, Config{})
	miss := missedOn("node-a")
	fill(t, a, miss)
	check(t, a.file.update(func(tx *txn) error { // Store the link as version 0.11 does.
		key, _ := tx.cursor(bucketLinks).First()
		tx.put(bucketLinks, key, []byte{linkPlain})
		return nil
	}))
	run := with(ran("own", 1, history.Success), func(r *history.Run) { r.HostJob = true })
	fill(t, a, run)
	wantRecords(t, all(t, a, Query{}), run)
}
