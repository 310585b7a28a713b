package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"time"

	bolt "go.etcd.io/bbolt"
)

// This file reads what versions before 0.3 stored or send about their progress.

// Legacy is the scheduling progress of a version before 0.3.
type Legacy struct {
	// Until is the time up to which every due firing was recorded, running or in the backlog. It is zero for version
	// 0.1.
	Until time.Time `json:"until"`
	Owed  []Owed    `json:"owed,omitempty"`
	Jobs  []uint64  `json:"jobs,omitempty"` // the values of Owed.Schedule of all jobs; nil: not known
	// End is when the old version last ran. Until can be much earlier.
	End time.Time `json:"end,omitzero"`
	// Ends has the End of each node that is known to have run such a version.
	Ends []time.Time `json:"-"`
}

// Owed is the backlog of a job: the firings that could not run when they were due, and still have to run.
type Owed struct {
	Job      string `json:"job"`
	Schedule uint64 `json:"schedule"` // identifies the job, the schedule and the zone by which they were due
	Spans    []Span `json:"spans"`    // in order
}

// Seen is the information about itself that a node sends to the other nodes during replication: some of its settings,
// and the scheduling progress that is needed for compatibility with versions before 0.3.
type Seen struct {
	// Volatile is set if the node has no data directory.
	Volatile bool `json:"volatile,omitempty"`
	// SendsProblems is the time since which onProblem has been configured in the process, or zero if it is not
	// configured.
	SendsProblems time.Time `json:"sendsProblems,omitzero"`

	// Until and Owed are as in Legacy if the node runs a version before 0.3. Later versions set Current, and set Until
	// to the present time, so that older versions do not catch up on any firing.
	Until   time.Time `json:"until"`
	Owed    []Owed    `json:"owed,omitempty"`
	Current bool      `json:"current,omitempty"`
	Legacy  *Legacy   `json:"legacy,omitempty"` // LocalKV.Legacy of the node
}

// Old returns the progress of an old version that the node knows of, or nil.
func (s Seen) Old() *Legacy {
	if s.Current || s.Until.IsZero() {
		return s.Legacy
	}
	return &Legacy{Until: s.Until, Owed: s.Owed, End: time.Now()}
}

// legacyName is the name of the Legacy among the values.
const legacyName = "legacy"

// keyStamp in bucketMeta has the same value as keyAlive, unless an old version has written since.
var keyStamp = []byte("stamp")

// keyWatched is the key of Legacy.Until in bucketMeta.
const keyWatched = "watched"

// importLegacy moves the progress of an old version into the values, if the old version was the last to write the file.
// In that case it also deletes all other values, because they are outdated.
func importLegacy(tx *bolt.Tx) error {
	meta, cluster := bucket(tx, bucketMeta), bucket(tx, bucketCluster)
	old := Legacy{Until: readTime(tx, []byte(keyWatched)), End: readTime(tx, keyAlive)}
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
	err = cmp.Or(err, meta.Delete([]byte(keyWatched)))
	for _, name := range obsolete {
		err = cmp.Or(err, cluster.Delete([]byte(name)))
	}
	if bytes.Equal(meta.Get(keyStamp), meta.Get(keyAlive)) {
		return err // no old version has written since
	}
	text, _ := json.Marshal(old) // The fields were decoded from the file, so they can be encoded.
	text, _ = json.Marshal(text) // Each value is stored as a JSON byte string.
	return cmp.Or(err, tx.DeleteBucket([]byte(bucketValues)), prepare(tx),
		bucket(tx, bucketValues).Put([]byte(legacyName), text))
}

// Legacy returns the progress of an old version that used the file, or nil. It must not be changed.
func (v *LocalKV) Legacy() *Legacy {
	v.mu.Lock()
	defer v.mu.Unlock()
	if text := v.byName[legacyName]; v.legacy == nil && text != nil {
		_ = json.Unmarshal(text, &v.legacy) // importLegacy has written it
	}
	return v.legacy
}

// DropLegacy deletes the progress of the old version, after the scheduler has adopted it.
func (v *LocalKV) DropLegacy() {
	_ = v.change(func() {
		v.legacy = nil
		v.set(legacyName, nil)
	})
}

// ForWholeCluster returns Once. It also handles the records of version 0.1, which did not have that field.
func (x *Missed) ForWholeCluster() bool { return x.Once || x.Code == "unclaimed" }
