package history

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"
)

// openNode opens the file of a node with a name.
func openNode(t *testing.T, path, node string) *DB {
	t.Helper()
	cfg := DefaultFileConfig(path)
	cfg.Node, cfg.Limits.Age = node, 0
	f, err := OpenFile(cfg)
	must(t, err)
	f.Replica.OnChange(func() {})
	return f
}

// copyFile copies a file that is in use.
func copyFile(t *testing.T, f *DB, to string) {
	t.Helper()
	must(t, f.commit(context.Background()))
	must(t, f.writer.db.View(func(tx *bolt.Tx) error { return tx.CopyFile(to, 0o600) }))
}

func TestRestartKeepsRemoteRecords(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.db")
	here, there := openNode(t, path, "a"), NewMemory()
	there.Replica.OnChange(func() {})
	for i := range 120 { // more than is kept
		run := finished("j", i)
		run.Node, run.Output = "b", []Line{{Stream: "stderr", Text: fmt.Sprint("line ", i)}}
		must(t, there.AddRun(run))
		there.AddMissed(Missed{Job: "k", Firing: run.Firing, At: run.Firing, Code: "late", Node: "b", Once: true})
	}
	must(t, there.AddStarted(Run{ID: "long", Job: "long", Node: "b", StartedAt: epoch}))
	_, err := there.Pauses.SetEverywhere(Pause{Job: "j", Since: epoch, Note: "no space"}, false)
	must(t, err)
	there.Alarms.Set(Alarm{Job: "backup", Check: "lateAfter", By: "b"})
	here.Alarms.Set(Alarm{Job: "backup", Check: "maxRuntime", By: "a", Notified: true})
	catchUp(t, here, there)
	catchUp(t, there, here)
	here.Pauses.Merge(there.Pauses.Cluster())
	jobs := []string{"j", "k", "long"}
	want := sharedView(here, jobs)
	if known := sharedView(there, jobs); want != known {
		t.Fatalf("learnt %s\nfrom a node that knows %s", want, known)
	}

	must(t, here.commit(context.Background()))
	must(t, here.writer.db.View(func(tx *bolt.Tx) error {
		// 50 runs, 50 missed firings, one run in progress, one pause, one mark, two alarms
		if shared, outputs := bucket(tx, bucketCluster).Stats().KeyN, bucket(tx, bucketOutput).Stats().KeyN; shared != 105 || outputs > 50 {
			t.Errorf("the file has %d records of other nodes and %d outputs", shared, outputs)
		}
		return nil
	}))
	marks := here.Replica.Marks()[there.replicaID]
	must(t, here.Close())
	here = openNode(t, path, "a")
	defer here.Close()
	if got := sharedView(here, jobs); got != want {
		t.Errorf("after a restart it knows %s\ninstead of %s", got, want)
	}
	if got := here.Replica.Marks()[there.replicaID]; got != marks {
		t.Errorf("after a restart it asks for changes after %d instead of %d", got, marks)
	}
	if p, paused := here.Pause("j"); !paused || p.Note != "no space" {
		t.Errorf("after a restart the pause is %+v", p)
	}
	failed := here.ClusterRuns("j", 2)[0]
	if lines, err := here.Output("j", failed.ID); err != nil || len(lines) != 1 {
		t.Errorf("the output of a failed run is %v, %v", lines, err)
	}
}

// A crash loses changes that another node has already received. That node must still receive the later
// ones.
func TestNumbersAfterCrash(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "0")
	peer := NewMemory()
	for round := range 4 {
		f := openNode(t, path, "a")
		path = filepath.Join(dir, fmt.Sprint(round+1))
		copyFile(t, f, path)
		id := fmt.Sprint("run-", round)
		must(t, f.AddStarted(Run{ID: id, Job: "j", Node: "a", StartedAt: epoch.Add(time.Duration(round) * time.Minute)}))
		if round == 2 { // the crash loses only the run's outcome
			copyFile(t, f, path)
		}
		catchUp(t, peer, f)
		if running := ids(peer.ClusterStarted()); !slices.Equal(running, []string{id}) {
			t.Errorf("after crash %d, the other node knows of the running jobs %v instead of %s", round, running, id)
		}
		must(t, f.Close())
	}
	f := openNode(t, path, "a")
	defer f.Close()
	catchUp(t, peer, f)
	if got, want := sharedView(peer, []string{"j"}), sharedView(f, []string{"j"}); got != want {
		t.Errorf("the other node knows %s\ninstead of %s", got, want)
	}
}

// TestCopiedDirectory starts a second node with a copy of the first one's data directory.
func TestCopiedDirectory(t *testing.T) {
	dir := t.TempDir()
	a := openNode(t, filepath.Join(dir, "a"), "a")
	defer a.Close()
	must(t, a.AddRun(finished("j", 0)))
	copyFile(t, a, filepath.Join(dir, "b"))
	b := openNode(t, filepath.Join(dir, "b"), "b")
	defer b.Close()
	if a.replicaID == b.replicaID {
		t.Fatal("both nodes number their changes under one name")
	}
	must(t, a.AddRun(finished("j", 1)))
	must(t, b.AddRun(finished("j", 2)))
	c := NewMemory()
	for range 2 {
		for _, m := range []*DB{a, b, c} {
			for _, from := range []*DB{a, b} {
				if m != from {
					catchUp(t, m, from)
				}
			}
			if got := ids(m.ClusterRuns("j", 10)); !slices.Equal(got, wantIDs("j", 0, 3)) {
				t.Errorf("a node knows the runs %v", got)
			}
		}
	}
}
