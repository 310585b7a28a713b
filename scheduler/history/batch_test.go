package history

import (
	"maps"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"
)

// A rewrite from memory gives the same file as the single changes, for every kind of record.
func TestSnapshotIsComplete(t *testing.T) {
	here, there := openNode(t, filepath.Join(t.TempDir(), "history.db"), "a"), NewMemory()
	defer here.Close()
	for job, h := range map[string]*DB{"local": here, "remote": there} {
		h.limits.Age = 0
		run := finished(job, 1)
		run.Output, run.Unreported = []Line{{Stream: "stderr", Text: "failed"}}, true
		must(t, h.AddRun(run))
		must(t, h.AddStarted(Run{ID: job, Job: job}))
		h.AddMissed(Missed{Job: job, Firing: epoch, At: epoch})
		h.Alarms.Set(Alarm{Job: job, Check: "lateAfter"})
	}
	catchUp(t, here, there)
	here.Pauses.Merge([]ClusterPause{{Pause: Pause{Job: "*", Pattern: true}}})
	here.LocalKV.Set("state", []byte{1})
	here.LocalKV.UseBackend("etcd", epoch)
	must(t, here.Pauses.Set(Pause{Job: "local"}))

	content := func() map[key]string {
		must(t, here.commit(t.Context()))
		all := make(map[key]string)
		must(t, here.writer.view(func(tx *bolt.Tx) error {
			return tx.ForEach(func(from []byte, b *bolt.Bucket) error {
				return b.ForEach(func(name, data []byte) error {
					all[key{string(from), string(name)}] = string(data)
					return nil
				})
			})
		}))
		delete(all, key{bucketMeta, string(keyAlive)})
		delete(all, key{bucketMeta, string(keyStamp)})
		delete(all, key{bucketMeta, string(keyAged)})
		delete(all, key{bucketMeta, string(keyMigrated)})
		delete(all, key{bucketMeta, string(keyWALSequence)})
		return all
	}
	want := content()
	must(t, here.change(func() { here.writer.uncommitted.rewrite = true }))
	if got := content(); !maps.Equal(got, want) {
		t.Errorf("after the rewrite: %q\nbefore: %q", got, want)
	}
}
