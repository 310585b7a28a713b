package history

import (
	"cmp"
	"encoding/json"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	bolt "go.etcd.io/bbolt"
)

// oldProgress is what version 0.2.0 keeps in bucketCluster about its progress, and oldUnfinished what it means.
var oldProgress = map[string]string{
	"j":       `[7,9]`,
	"s":       `[{"node":"b"}]`,
	"wbackup": `{"job":"backup","schedule":7,"spans":[{"first":"2031-03-01T11:00:00Z","last":"2031-03-01T12:00:00Z"}]}`,
}

func oldUnfinished(until time.Time) *Unfinished {
	return &Unfinished{Until: until, Jobs: []uint64{7, 9}, Owed: []Owed{{"backup", 7, []Span{{epoch.Add(-time.Hour), epoch}}}}}
}

func unfinishedIn(t *testing.T, h *DB) (u *Unfinished) {
	t.Helper()
	if text := h.LocalKV.Get(UnfinishedValue); text != nil {
		must(t, json.Unmarshal(text, &u))
	}
	return u
}

// useAsOldVersion writes to a file as version 0.2.0 does. It must find no progress of an earlier time.
func useAsOldVersion(t *testing.T, path string, until time.Time) {
	t.Helper()
	db, err := bolt.Open(path, 0o600, nil)
	must(t, err)
	defer db.Close()
	must(t, db.Update(func(tx *bolt.Tx) error {
		meta, cluster, text := bucket(tx, bucketMeta), bucket(tx, bucketCluster), []byte(until.Format(time.RFC3339Nano))
		if watched := meta.Get([]byte("watched")); watched != nil {
			t.Errorf("the old version would catch up since %s", watched)
		}
		for name, value := range oldProgress {
			if found := cluster.Get([]byte(name)); found != nil {
				t.Errorf("the old version finds %s", found)
			}
			must(t, cluster.Put([]byte(name), []byte(value)))
		}
		return cmp.Or(meta.Put([]byte("watched"), text), meta.Put(keyAlive, text))
	}))
}

// After each upgrade, the progress of the old version replaces the values, and stays until it is dropped.
func TestUpgradeAndDowngrade(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.db")
	f := openNode(t, path, "a")
	must(t, f.AddRun(finished("j", 0)))
	for round := range 3 {
		f.LocalKV.Set("state", []byte("outdated"))
		must(t, f.Close())
		until := epoch.Add(time.Duration(round) * time.Hour)
		useAsOldVersion(t, path, until)
		for range 2 {
			f = openNode(t, path, "a")
			assert.Equal(t, oldUnfinished(until), unfinishedIn(t, f), "upgrade %d: progress of the old version", round)
			assert.Nil(t, f.LocalKV.All()["state"], "upgrade %d: outdated state", round)
			assert.Len(t, f.Runs("j"), 1, "upgrade %d: runs", round)
			must(t, f.Close())
		}
		f = openNode(t, path, "a")
		if round == 0 {
			continue // the downgrade comes before the import has ended
		}
		f.LocalKV.Set(UnfinishedValue, nil)
		f.LocalKV.Set("state", []byte("new"))
		for range 2 {
			if got := unfinishedIn(t, f); got != nil {
				t.Errorf("after the scheduler has recorded it: %+v", got)
			}
			wantValues(t, f, map[string]string{"state": "new"})
			must(t, f.Close())
			f = openNode(t, path, "a")
		}
	}
	must(t, f.Close())
}
