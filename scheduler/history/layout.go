package history

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/yacron2/yacron2/internal/boltfile"
)

// The buckets of the file. Values are JSON; runs and missed firings are keyed by their
// number as eight bytes, big endian, started runs and output by the run's id, pauses by
// the job's name.
var (
	bucketMeta    = []byte("meta")
	bucketRuns    = []byte("runs")
	bucketMissed  = []byte("missed")
	bucketStarted = []byte("started")
	bucketOutput  = []byte("output")
	bucketPauses  = []byte("pauses")
	// bucketUnreported has the runs that are still to be reported, by ID, and the missed firings, by
	// ReportKey.
	bucketUnreported = []byte("unreported")
	// bucketCluster has what other nodes have recorded, and what is owed; see Memory.all for its keys.
	bucketCluster = []byte("cluster")

	keyFormat = []byte("format")
	keyAlive  = []byte("alive")  // RFC 3339: when the agent last wrote
	keyOrigin = []byte("origin") // see Memory.Origin
	keyNumber = []byte("number") // of the newest change
	// keyWatched is Watch.Until, RFC 3339.
	keyWatched = []byte("watched")
)

// format is the version of this layout.
const format = "1"

// openDB opens the file, and creates it if necessary.
func openDB(path string, lockWait time.Duration) (*bolt.DB, error) {
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		if _, err := boltfile.Create(path, nil); err != nil {
			return nil, err
		}
	}
	f, err := boltfile.Open(path, os.O_CREATE, lockWait) // path may be a link to a missing file
	if err != nil {
		return nil, err
	}
	return f.DB, nil
}

// prepare makes what is missing and checks the format.
func prepare(tx *bolt.Tx) error {
	for _, name := range [][]byte{bucketMeta, bucketRuns, bucketMissed, bucketStarted, bucketOutput, bucketPauses, bucketUnreported, bucketCluster} {
		if _, err := tx.CreateBucketIfNotExists(name); err != nil {
			return err
		}
	}
	meta := tx.Bucket(bucketMeta)
	switch found := meta.Get(keyFormat); {
	case found == nil:
		return meta.Put(keyFormat, []byte(format))
	case string(found) != format:
		return fmt.Errorf("format %q is not known to this version, which writes %q", found, format)
	}
	return nil
}

// read decodes every value of a bucket in the order of their keys.
func read[T any](b *bolt.Bucket, take func(key []byte, value *T)) error {
	return b.ForEach(func(key, data []byte) error {
		var value T
		if err := json.Unmarshal(data, &value); err != nil {
			return fmt.Errorf("%w: record %q: %w", ErrDamaged, key, err)
		}
		take(key, &value)
		return nil
	})
}

func putJSON(b *bolt.Bucket, key []byte, value any) error {
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return b.Put(key, data)
}

func numberKey(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

func numberOf(key []byte) uint64 {
	if len(key) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(key)
}

// instantOf reads an instant from the bucket meta; zero if it is not there.
func instantOf(tx *bolt.Tx, key []byte) time.Time {
	at, err := time.Parse(time.RFC3339Nano, string(tx.Bucket(bucketMeta).Get(key)))
	if err != nil {
		return time.Time{}
	}
	return at
}
