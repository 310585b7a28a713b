package history

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	bolt "go.etcd.io/bbolt"
)

// format is the version of the file layout.
const format = "1"

// formatInUse replaces format from the start of an agent until its clean stop. In that time, the file is incomplete
// without the write-ahead log and the marker. Older versions would forget grants. They refuse this value instead, and
// quote it in their error message.
const formatInUse = "1 with history.db.wal and a marker; before a downgrade, start yacron2 0.7 or later with free disk space and stop it cleanly"

// formatWithWAL is the formatInUse of version 0.6.
const formatWithWAL = "1 with history.db.wal; before a downgrade, start yacron2 0.6 or later and stop it cleanly"

// The buckets of the file. Values are JSON, except in bucketMeta. Numbers have eight bytes, big endian.
const (
	bucketMeta        = "meta"
	bucketRuns        = "runs"       // by number
	bucketMissed      = "missed"     // by number
	bucketStarted     = "started"    // by run ID
	bucketOutput      = "output"     // by run ID, of all nodes
	bucketPauses      = "pauses"     // by job
	bucketUnreported  = "unreported" // runs by ID and missed firings by ReportKey
	bucketCluster     = "cluster"    // by kind and name
	bucketValues      = "values"     // see LocalKV.Set
	bucketAnnotations = "notes"      // by replica ID and number

	bucketEndedPauses = "ended pauses" // by job
)

// The first byte of a key in bucketCluster.
const (
	kindRun       = 'r' // of another node, by replica ID and number
	kindMissed    = 'm' // of another node, by replica ID and number
	kindWatermark = 'h' // by replica ID
	kindPause     = 'p' // a ClusterPause, by Pause.key
	kindAlarm     = 'a' // of any node, by Alarm.key
	kindBackend   = 'b' // Backend
)

// The keys in bucketMeta.
var (
	keyFormat    = []byte("format")
	keyAlive     = []byte("alive")  // time of the last write, RFC 3339
	keyAged      = []byte("aged")   // see retentionClock, RFC 3339
	keyReplicaID = []byte("origin") // DB.ReplicaID, a space and the node name
	keyNumber    = []byte("number") // of the newest change

	keyWAL         = []byte("wal")          // wal.id; empty if the file is complete
	keyWALSequence = []byte("wal sequence") // of the last entry that the file includes
	keyWALReserved = []byte("wal reserved") // the minimum size of an undamaged log, in bytes
)

// key locates a value in the file.
type key struct{ bucket, name string }

// validate returns an error if the database cannot store the key.
func (k key) validate() error {
	if k.name == "" || len(k.name) > bolt.MaxKeySize {
		return fmt.Errorf("a key in %s has %d bytes", k.bucket, len(k.name))
	}
	return nil
}

func clusterKey(kind rune, name string) key { return key{bucketCluster, string(kind) + name} }

func runKey(k *record[Run]) key       { return k.key(bucketRuns, kindRun) }
func missedKey(k *record[Missed]) key { return k.key(bucketMissed, kindMissed) }

func annotationKey(k *record[Annotation]) key {
	return key{bucketAnnotations, k.replicaID + string(encodeNumber(k.number))}
}

func (k *record[T]) key(ownBucket string, kind rune) key {
	name := k.replicaID + string(encodeNumber(k.number))
	if k.replicaID == "" {
		return key{ownBucket, name}
	}
	return clusterKey(kind, name)
}

// decode fills in a record from its stored value, and from a name in the format of record.key.
func (k *record[T]) decode(name string, data []byte) error {
	cut := len(name) - 8
	if cut < 0 {
		return errors.New("key too short")
	}
	k.replicaID = name[:cut]
	k.number = decodeNumber([]byte(name[cut:]))
	return json.Unmarshal(data, &k.value)
}

func encodeNumber(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

func decodeNumber(data []byte) uint64 {
	if len(data) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(data)
}

func bucket(tx *bolt.Tx, name string) *bolt.Bucket { return tx.Bucket([]byte(name)) }

// prepare creates missing buckets and checks the format.
func prepare(tx *bolt.Tx) error {
	for _, name := range []string{bucketMeta, bucketRuns, bucketMissed, bucketStarted, bucketOutput, bucketPauses, bucketUnreported, bucketCluster, bucketValues, bucketAnnotations, bucketEndedPauses} {
		if _, err := tx.CreateBucketIfNotExists([]byte(name)); err != nil {
			return err
		}
	}
	meta := bucket(tx, bucketMeta)
	switch found := meta.Get(keyFormat); {
	case found == nil:
		return meta.Put(keyFormat, []byte(format))
	case !slices.Contains([]string{format, formatInUse, formatWithWAL}, string(found)):
		return fmt.Errorf("format %q is not supported by this version, which writes %q", found, format)
	}
	return nil
}

// decoder loads one value of a bucket. data is valid only during the call.
type decoder func(name string, data []byte) error

// read calls decode for the values of a bucket, in key order. It wraps errors in ErrDamaged.
func read(tx *bolt.Tx, from string, decode decoder) error {
	return bucket(tx, from).ForEach(func(name, data []byte) error {
		if err := decode(string(name), data); err != nil {
			return fmt.Errorf("%w: record %q: %w", ErrDamaged, name, err)
		}
		return nil
	})
}

// into returns a decoder that fills a map.
func into[T any](values map[string]T) decoder {
	return func(name string, data []byte) error {
		var value T
		err := json.Unmarshal(data, &value)
		values[name] = value
		return err
	}
}

// readTime reads a time from bucketMeta; zero if it is missing or invalid.
func readTime(tx *bolt.Tx, name []byte) time.Time {
	at, _ := time.Parse(time.RFC3339Nano, string(bucket(tx, bucketMeta).Get(name)))
	return at
}

func appendJSON[T any](values *[]T, data []byte) error {
	var value T
	if err := json.Unmarshal(data, &value); err != nil {
		return err
	}
	*values = append(*values, value)
	return nil
}

// isCopy reports whether a change only mirrors records that another node has already synced to its own disk.
func isCopy(k key, value any) bool {
	switch k.bucket {
	case bucketCluster:
		kind := k.name[0]
		return kind == kindRun || kind == kindMissed || kind == kindWatermark
	case bucketAnnotations:
		hasReplicaID := len(k.name) > 8 // see annotationKey
		return hasReplicaID || value == nil
	case bucketOutput:
		return value == nil // Each evicted run deletes its output.
	}
	return false
}
