package replication

import (
	"bytes"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// board is a store with the page of one node.
type board struct{ pages chan []byte }

func (b board) PageLimit() int { return 256 << 10 }
func (b board) Publish(page []byte, stored func()) {
	defer stored()
	select {
	case <-b.pages: // replaced
	default:
	}
	b.pages <- page
}

// post connects a node to a store whose pages it has read.
func (n *node) post(b Board) {
	n.PagesRead()
	synctest.Wait() // or a page of news may replace the first one
	n.Post(b)
}

// receive lets a node read a page.
func (n *node) receive(t *testing.T, page []byte) {
	t.Helper()
	if err := n.Received(page); err != nil {
		t.Error(err)
	}
}

// TestPages exchanges records through a store. A node that has not seen every version of a page
// learns all that the store has room for.
func TestPages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(t, "writer", "reader")
		writer, reader := net.nodes[0], net.nodes[1]
		b := board{make(chan []byte, 1)}
		writer.Connect(nil)
		reader.Connect(nil)
		writer.post(b)
		wait(2 * compareEvery)
		synctest.Wait()
		<-b.pages

		all := names("", 50)
		for _, id := range all[:30] {
			writer.run(id)
		}
		wait(maxPostGap + postGap) // the reader misses these pages
		writer.run(all[30])
		synctest.Wait()
		reader.receive(t, <-b.pages)
		writer.db.AddStarted(history.Run{ID: "long", Job: "k", Node: "writer", StartedAt: time.Now()})
		wait(2 * postGap)
		synctest.Wait()
		reader.receive(t, <-b.pages)
		if known := len(reader.db.ClusterRuns("j", 50)); known == 0 || known >= 31 {
			t.Errorf("the reader knows %d runs from the pages with news", known)
		}
		if running := reader.db.ClusterStarted(); len(running) != 1 {
			t.Errorf("the reader knows of the running jobs %+v", running)
		}
		writer.db.DropStarted("long")
		wait(2 * postGap)
		synctest.Wait()
		reader.receive(t, <-b.pages)
		wait(2 * compareEvery)
		synctest.Wait()
		whole := <-b.pages
		reader.receive(t, whole)
		reader.knows(t, all[:31]...)
		if lines, err := reader.db.Output("j", all[0]); err != nil || len(lines) != 1 {
			t.Errorf("the output of a failed run: %v, %v", lines, err)
		}

		for _, id := range all[31:] {
			writer.run(id)
		}
		synctest.Wait()
		news := <-b.pages
		reader.receive(t, news)
		reader.receive(t, whole) // an old page
		reader.receive(t, news)
		wait(wholeEvery)
		synctest.Wait()
		reader.receive(t, <-b.pages)
		reader.knows(t, all...)
	})
}

// boardFunc passes on each version of a page.
type boardFunc func(page []byte)

func (boardFunc) PageLimit() int                       { return 256 << 10 }
func (f boardFunc) Publish(page []byte, stored func()) { f(page); stored() }

// A busy node publishes each record once. A reader that has missed a page asks for its records.
func TestPagesOfABusyNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		writer, reader := newNetwork(t, "writer").nodes[0], newNetwork(t, "reader").nodes[0]
		var sent atomic.Int64
		var deaf atomic.Bool
		writer.post(boardFunc(func(page []byte) {
			sent.Add(int64(bytes.Count(page, []byte(`"outcome"`))))
			if !deaf.Load() {
				reader.receive(t, page)
			}
		}))
		reader.post(boardFunc(func(page []byte) { writer.receive(t, page) }))
		all := names("", 34)
		for i, id := range all {
			deaf.Store(i == 30)
			if i == 30 && sent.Load() != 30 {
				t.Errorf("30 records were sent %d times", sent.Load())
			}
			writer.run(id)
			wait(time.Second)
		}
		reader.knows(t, all...)
	})
}

// A node with many records does not repeat them all after each run.
func TestPagesOfAQuietNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		writer := newNetwork(t, "writer").nodes[0]
		for _, id := range names("old", 1000) {
			writer.db.AddRun(history.Run{ID: id, Job: id, Node: "writer", FinishedAt: time.Now(), Outcome: history.Success})
		}
		var written atomic.Int64
		writer.post(boardFunc(func(page []byte) { written.Add(int64(len(page))) }))
		for _, id := range names("new", 20) {
			writer.run(id)
			wait(wholeEvery / 20)
		}
		if written.Load() > 3*wholePage {
			t.Errorf("20 runs wrote %d bytes", written.Load())
		}
	})
}

// A node loses its data twice. Runs of its first journal count as lost only if that can be told from a silent node.
func TestPageNamesTheFormerReplicasOfItsNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, first := board{make(chan []byte, 1)}, ""
		for life := range 3 {
			n := newNetwork(t, "a").nodes[0]
			n.Connect(nil)
			if life == 0 {
				first, _ = n.db.ReplicaID()
			} else {
				n.receive(t, <-b.pages)
			}
			n.post(b)
			wait(time.Second)
			n.Stop(t.Context())
			if node := n.db.Replica.NodeOf(first); life > 0 && node != "a" {
				t.Errorf("after %d losses, the first replica belongs to %q", life, node)
			}
			n.Post(nil)
		}
	})
}

// A node loses its data, and replaces its page before one of two readers has seen the last version.
func TestReaderKnowsThatItMissedThePageOfAFormerReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, old, next := board{make(chan []byte, 1)}, newNetwork(t, "a").nodes[0], newNetwork(t, "a").nodes[0]
		away, present := newNetwork(t, "away").nodes[0], newNetwork(t, "present").nodes[0]
		read := func(readers ...*node) {
			wait(2 * compareEvery) // for a whole page
			page := <-b.pages
			for _, n := range readers {
				n.receive(t, page)
			}
		}
		old.post(b)
		old.run("1")
		read(away, present)
		old.run("2")
		read(next, present)
		old.Post(nil)
		next.post(b)
		read(away, present)
		replicaID, _ := old.db.ReplicaID()
		if a, p := away.db.Replica.Missing(replicaID), present.db.Replica.Missing(replicaID); len(a) != 1 || len(p) != 0 {
			t.Errorf("the readers lack %v and %v", a, p)
		}
	})
}
