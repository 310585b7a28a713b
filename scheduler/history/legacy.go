package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"time"

	bolt "go.etcd.io/bbolt"
)

// This file reads what versions before 0.3 stored or send about their progress.

// Legacy is how far such a version had got.
type Legacy struct {
	// Until is the instant up to which everything that was due was on record, running, or owed. It is zero for
	// version 0.1.
	Until time.Time `json:"until"`
	Owed  []Owed    `json:"owed,omitempty"`
	Jobs  []uint64  `json:"jobs,omitempty"` // the values of Owed.Schedule of all jobs; nil: not known
	// End is when it last ran. Until can be much earlier.
	End time.Time `json:"end,omitzero"`
	// Ends has the End of each node that is known to have run such a version.
	Ends []time.Time `json:"-"`
}

// Owed are firings of a job that could not run when they were due, and that are still to run.
type Owed struct {
	Job      string `json:"job"`
	Schedule uint64 `json:"schedule"` // identifies the job, the schedule and the zone by which they were due
	Spans    []Span `json:"spans"`    // in order
}

// Seen is what a node tells the others about itself.
type Seen struct {
	// Volatile: the node has no data directory.
	Volatile bool `json:"volatile,omitempty"`
	// SendsProblems is since when the process has had the setting onProblem; zero: it has not.
	SendsProblems time.Time `json:"sendsProblems,omitzero"`

	// Until and Owed are those of Legacy if the node runs a version before 0.3. Later versions set Current, and
	// Until to the time, so that older ones catch up on nothing.
	Until   time.Time `json:"until"`
	Owed    []Owed    `json:"owed,omitempty"`
	Current bool      `json:"current,omitempty"`
	Legacy  *Legacy   `json:"legacy,omitempty"` // Values.Legacy of the node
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

// importLegacy moves the progress of an old version into the values if that has written the file last. The other
// values are outdated then.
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
	text, _ := json.Marshal(old) // it was JSON before
	text, _ = json.Marshal(text) // as each value
	return cmp.Or(err, tx.DeleteBucket([]byte(bucketValues)), prepare(tx),
		bucket(tx, bucketValues).Put([]byte(legacyName), text))
}

// Legacy returns the progress of an old version that used the file, or nil. It must not be changed.
func (v *Values) Legacy() *Legacy {
	v.mu.Lock()
	defer v.mu.Unlock()
	if text := v.byName[legacyName]; v.legacy == nil && text != nil {
		_ = json.Unmarshal(text, &v.legacy) // importLegacy has written it
	}
	return v.legacy
}

// DropLegacy says that the progress of the old version was taken over.
func (v *Values) DropLegacy() {
	_ = v.change(func() {
		v.legacy = nil
		v.set(legacyName, nil)
	})
}

// ForWholeCluster is Once, also for a record of version 0.1, which did not have it.
func (x *Missed) ForWholeCluster() bool { return x.Once || x.Code == "unclaimed" }
