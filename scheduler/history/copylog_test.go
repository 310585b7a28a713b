package history

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

// receiver is a store with a file, which receives the runs of another node. It needs a synctest bubble.
type receiver struct {
	*DB
	t      *testing.T
	path   string
	sender *DB
}

func newReceiver(t *testing.T) receiver {
	path := filepath.Join(t.TempDir(), "history.db")
	r := receiver{openPath(t, path), t, path, NewMemory()}
	t.Cleanup(func() { must(t, r.Close()) })
	return r
}

// receive passes on the start and the end of a run, a second apart.
func (r receiver) receive(n int) {
	send := func() {
		origin, _ := r.sender.Origin()
		r.Replica.Merge(r.sender.Replica.Batch(origin, r.Replica.Marks()[origin], 1<<20))
		<-time.After(time.Second)
	}
	started := finished("j", n)
	started.Outcome = ""
	must(r.t, r.sender.AddStarted(started))
	send()
	must(r.t, r.sender.AddRun(finished("j", n)))
	send()
}

func (r receiver) read(path string) []byte {
	data, err := os.ReadFile(path)
	must(r.t, err)
	return data
}

// wantAfterCrash opens the present database with a copy log. It must have so many ended runs, and their watermark.
func (r receiver) wantAfterCrash(log []byte, runs int) {
	r.t.Helper()
	path := filepath.Join(r.t.TempDir(), "history.db")
	must(r.t, os.WriteFile(path, r.read(r.path), 0o600))
	must(r.t, os.WriteFile(copyLogPath(path), log, 0o600))
	next := openPath(r.t, path)
	defer next.Close()
	origin, _ := r.sender.Origin()
	mark := next.Replica.Marks()[origin]
	if len(next.Records()) != runs || mark != uint64(2*runs) || len(next.ClusterStarted()) > 0 {
		r.t.Errorf("got %d runs up to change %d and %d in progress, want %d runs", len(next.Records()), mark, len(next.ClusterStarted()), runs)
	}
}

func TestCopiesSurviveACrashWithoutACommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReceiver(t)
		before := r.read(r.path)
		for n := range 3 {
			r.receive(n)
		}
		if !bytes.Equal(r.read(r.path), before) {
			t.Error("the database was written")
		}
		log := r.read(copyLogPath(r.path))
		r.wantAfterCrash(log, 3)
		r.wantAfterCrash(nil, 0)

		thirdLine := bytes.SplitAfter(log, []byte("\n"))[2]
		clear(thirdLine[:10])
		r.wantAfterCrash(log, 1)
	})
}

func TestCommitIncludesTheCopies(t *testing.T) {
	for name, cause := range map[string]func(receiver){
		"an own change": func(r receiver) {
			r.receive(1)
			r.Values.Set("own", []byte("1"))
			<-time.After(2 * r.writer.cfg.WriteDelay)
		},
		"a flush": func(r receiver) {
			r.receive(1)
			must(r.t, r.flush(r.t.Context()))
		},
		"the age of the last commit": func(r receiver) {
			<-time.After(commitEvery - 3*time.Second)
			r.receive(1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newReceiver(t)
				r.receive(0)
				outdated := r.read(copyLogPath(r.path))
				cause(r)
				r.wantAfterCrash(nil, 2)
				r.wantAfterCrash(outdated, 2)
			})
		})
	}
}
