package history

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	bolt "go.etcd.io/bbolt"
)

// batch is what one transaction writes.
type batch struct {
	changes map[key]any // a nil value deletes
	// rewrite replaces the content of the file with a snapshot. It is set when too many changes are queued.
	rewrite bool

	progress  progress
	replicaID string // for keyReplicaID
	header    header
}

// header says which versions may open the database, and which log belongs to it.
type header struct {
	format      string // for keyFormat
	wal         string // for keyWAL
	walSequence uint64 // for keyWALSequence
	walReserved int64  // for keyWALReserved
}

func (h header) write(tx *bolt.Tx) error {
	meta, err := tx.CreateBucketIfNotExists([]byte(bucketMeta))
	if err != nil {
		return err
	}
	return cmp.Or(
		meta.Put(keyFormat, []byte(h.format)),
		meta.Put(keyWAL, []byte(h.wal)),
		meta.Put(keyWALSequence, encodeNumber(h.walSequence)),
		meta.Put(keyWALReserved, encodeNumber(uint64(max(0, h.walReserved)))),
	)
}

// progress is stored with each commit, and with each entry of the write-ahead log.
type progress struct {
	Number uint64    `json:"number"` // for keyNumber
	Alive  time.Time `json:"alive"`  // for keyAlive
	Aged   time.Time `json:"aged"`   // for keyAged
}

func (p progress) write(tx *bolt.Tx) error {
	meta := bucket(tx, bucketMeta)
	alive := []byte(p.Alive.Format(time.RFC3339Nano))
	return cmp.Or(
		meta.Put(keyNumber, encodeNumber(p.Number)),
		meta.Put(keyAlive, alive),
		meta.Put(keyStamp, alive),
		meta.Put(keyAged, []byte(p.Aged.Format(time.RFC3339Nano))),
	)
}

func newBatch() *batch { return &batch{changes: make(map[key]any)} }

// followedBy returns the changes of a batch whose commit has failed, combined with later changes.
func (b *batch) followedBy(later *batch) *batch {
	if b.rewrite || later.rewrite {
		return &batch{rewrite: true}
	}
	maps.Copy(b.changes, later.changes)
	return b
}

// snapshot returns all stored values that are in memory; mu is held.
func (h *DB) snapshot() map[key]any {
	all := map[key]any{clusterKey(kindBackend, ""): h.LocalKV.backend}
	for _, r := range h.records.both() {
		for k := range r.runs.all {
			all[runKey(k)] = &k.value
		}
		for k := range r.missed.all {
			all[missedKey(k)] = &k.value
		}
	}
	for k := range h.annotations.all {
		all[annotationKey(k)] = &k.value
	}
	for id, k := range h.records.own.started.byID {
		all[key{bucketStarted, id}] = &k.value
	}
	addAll(all, key{bucketStarted, ""}, h.starting)
	for _, k := range h.records.others.started.byID {
		all[runKey(k)] = &k.value
	}
	for id := range h.records.outputs.byID {
		all[key{bucketOutput, id}] = h.records.outputs.get(id)
	}
	addAll(all, key{bucketPauses, ""}, h.Pauses.own)
	addAll(all, key{bucketEndedPauses, ""}, h.Pauses.ended)
	addAll(all, key{bucketValues, ""}, h.LocalKV.byName)
	addAll(all, key{bucketUnreported, ""}, h.unreported)
	addAll(all, clusterKey(kindPause, ""), h.Pauses.cluster)
	addAll(all, clusterKey(kindAlarm, ""), h.Alarms.byKey)
	addAll(all, clusterKey(kindWatermark, ""), h.Replica.marks)
	return all
}

// addAll adds values to a snapshot, each under a prefix followed by its name.
func addAll[T any](all map[key]any, prefix key, values map[string]T) {
	for name, value := range values {
		all[key{prefix.bucket, prefix.name + name}] = value
	}
}

func (b *batch) write(tx *bolt.Tx) error {
	if b.rewrite {
		if err := b.empty(tx); err != nil {
			return err
		}
	}
	// The keys of each replica only grow in these buckets, so their pages can be almost full.
	for _, name := range []string{bucketRuns, bucketMissed, bucketCluster, bucketAnnotations} {
		bucket(tx, name).FillPercent = 0.9
	}
	// bbolt splits pages only at the commit, so inserts in random order would take quadratic time.
	for _, k := range slices.SortedFunc(maps.Keys(b.changes), compareNames) {
		if err := writeValue(tx, k, b.changes[k]); err != nil {
			return err
		}
	}
	return cmp.Or(b.progress.write(tx), markMigrated(tx), b.header.write(tx), bucket(tx, bucketMeta).Put(keyReplicaID, []byte(b.replicaID)))
}

// writeValue stores a value as JSON, or deletes the key if the value is nil.
func writeValue(tx *bolt.Tx, k key, value any) error {
	if value == nil {
		return bucket(tx, k.bucket).Delete([]byte(k.name))
	}
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return bucket(tx, k.bucket).Put([]byte(k.name), data)
}

func compareNames(x, y key) int { return strings.Compare(x.name, y.name) }

// empty deletes the data that a snapshot replaces. It keeps the output of retained runs, because only the newest output
// is in memory.
func (b *batch) empty(tx *bolt.Tx) error {
	for _, name := range []string{bucketRuns, bucketMissed, bucketStarted, bucketPauses, bucketEndedPauses, bucketCluster, bucketValues, bucketAnnotations, bucketUnreported} {
		if err := tx.DeleteBucket([]byte(name)); err != nil {
			return err
		}
	}
	if err := prepare(tx); err != nil {
		return err
	}
	retained := make(map[string]bool)
	for _, value := range b.changes {
		if run, ok := value.(*Run); ok {
			retained[run.ID] = true
		}
	}
	return read(tx, bucketOutput, func(id string, _ []byte) error {
		if !retained[id] {
			b.changes[key{bucketOutput, id}] = nil
		}
		return nil
	})
}
