package history

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

// receiver is a DB with a file, which receives the runs of another node. It needs a synctest bubble.
type receiver struct {
	*DB
	t      *testing.T
	disk   *disk
	sender *DB
}

func newReceiver(t *testing.T) receiver {
	d := newDisk(t)
	r := receiver{d.open(64 << 10), t, d, NewMemory()}
	t.Cleanup(func() { must(t, r.Close()) })
	synctest.Wait()
	return r
}

// receive passes on the start and the end of a run, a second apart.
func (r receiver) receive(n int) {
	send := func() {
		replicaID, _ := r.sender.ReplicaID()
		r.Replica.Merge(r.sender.Replica.Batch(replicaID, r.Replica.Marks()[replicaID], 1<<20))
		<-time.After(time.Second)
		synctest.Wait()
	}
	started := finished("j", n)
	started.Outcome = ""
	must(r.t, r.sender.AddStarted(started))
	send()
	must(r.t, r.sender.AddRun(finished("j", n)))
	send()
}

// wantAfterCrash opens the present database with a log. It must have so many ended runs, and their watermark.
func (r receiver) wantAfterCrash(log []byte, runs int) {
	r.t.Helper()
	next := recoverFrom(r.t, r.disk.database(), log)
	defer next.Close()
	replicaID, _ := r.sender.ReplicaID()
	mark := next.Replica.Marks()[replicaID]
	assert.Len(r.t, next.Records(), runs, "recovered runs")
	assert.Equal(r.t, uint64(2*runs), mark, "number of the last recovered change")
	assert.Empty(r.t, next.ClusterStarted(), "runs in progress")
}

func TestCopiesSurviveACrashWithoutASync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReceiver(t)
		before := r.disk.database()
		r.receive(0)
		secondRun := r.disk.end
		r.receive(1)
		r.receive(2)
		if !bytes.Equal(r.disk.database(), before) {
			t.Error("the database was written")
		}
		log := bytes.Clone(r.disk.written)
		r.wantAfterCrash(log, 3)
		r.wantAfterCrash(r.disk.synced, 0)

		clear(log[secondRun+1:][:10])
		r.wantAfterCrash(log, 1)
	})
}

func TestSyncIncludesTheCopies(t *testing.T) {
	for name, cause := range map[string]func(receiver){
		"an own change": func(r receiver) {
			r.receive(1)
			r.LocalKV.Set("own", []byte("1"))
			<-time.After(2 * r.writer.cfg.WriteDelay)
			synctest.Wait()
		},
		"a flush": func(r receiver) {
			r.receive(1)
			must(r.t, r.flush(r.t.Context()))
		},
		"the age of the last sync": func(r receiver) {
			<-time.After(syncEvery - 3*time.Second)
			r.receive(1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newReceiver(t)
				r.receive(0)
				cause(r)
				r.wantAfterCrash(r.disk.synced, 2)
			})
		})
	}
}
