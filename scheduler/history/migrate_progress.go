package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"time"

	bolt "go.etcd.io/bbolt"
)

// Unfinished is the work that version 0.2 has left. That version stored no core.State.
type Unfinished struct {
	// Until is the time up to which every due firing was recorded, running or in the backlog. It is zero for version 0.1.
	Until time.Time `json:"until"`
	Owed  []Owed    `json:"owed,omitempty"`
	Jobs  []uint64  `json:"jobs,omitempty"` // the values of Owed.Schedule of all jobs; nil: not known
}

// Owed is the backlog of a job: the firings that could not run when they were due, and still have to run.
type Owed struct {
	Job      string `json:"job"`
	Schedule uint64 `json:"schedule"` // identifies the job, the schedule and the zone by which they were due
	Spans    []Span `json:"spans"`    // in order
}

// UnfinishedValue names the Unfinished in LocalKV, until the scheduler has recorded it.
const UnfinishedValue = "legacy"

// keyStamp in bucketMeta has the same value as keyAlive, unless a version before 0.3 has written since.
var keyStamp = []byte("stamp")

// importProgress moves the progress of a version before 0.3 into the values, if that version was the last to write the
// file. In that case it also deletes all other values, because they are outdated.
func importProgress(tx *bolt.Tx, now time.Time) error {
	meta, cluster, keyWatched := bucket(tx, bucketMeta), bucket(tx, bucketCluster), []byte("watched")
	old := Unfinished{Until: readTime(tx, keyWatched)}
	var obsolete []string
	err := read(tx, bucketCluster, func(name string, data []byte) (err error) {
		switch name[0] {
		case 'j':
			err = json.Unmarshal(data, &old.Jobs)
		case 'w':
			err = appendJSON(&old.Owed, data)
		case 's': // the slots of other nodes
		default:
			return nil
		}
		obsolete = append(obsolete, name)
		return err
	})
	err = cmp.Or(err, meta.Delete(keyWatched))
	for _, name := range obsolete {
		err = cmp.Or(err, cluster.Delete([]byte(name)))
	}
	if bytes.Equal(meta.Get(keyStamp), meta.Get(keyAlive)) {
		return err
	}
	text, _ := json.Marshal(old) // The fields were decoded from the file, so they can be encoded.
	return cmp.Or(err, tx.DeleteBucket([]byte(bucketValues)), prepare(tx),
		writeValue(tx, key{bucketValues, UnfinishedValue}, text),
		// The cluster's states are as new as after a change of the backend, and the firings since the last record need a record too.
		writeValue(tx, clusterKey(kindBackend, ""), Backend{Since: now}))
}
