package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"strings"
	"time"

	bolt "go.etcd.io/bbolt"
)

// migrations convert what earlier versions have stored, so that no reader needs to know about it. Their numbers are
// their positions, from 1, so add new ones at the end. They run in the transaction that opens the file, which a crash
// undoes as a whole. Each must be safe to repeat, because they all run again after a downgrade.
var migrations = []func(tx *bolt.Tx, now time.Time) error{
	importProgress,
	migrateRecords,
	migrateJournal,
	migrateClusterAlarms,
	migrateRenames,
	migrateEntries,
}

// keyMigrated in bucketMeta holds the number of the last migration, followed by the value of keyAlive. The two times
// differ if an earlier version has written since, or if the log has added changes that may be from such a version.
var keyMigrated = []byte("migrated")

// migrate runs the migrations that the file lacks.
func migrate(tx *bolt.Tx, now time.Time) error {
	meta, done := bucket(tx, bucketMeta), uint64(0)
	if number, isCurrent := bytes.CutSuffix(meta.Get(keyMigrated), meta.Get(keyAlive)); isCurrent {
		done = min(decodeNumber(number), uint64(len(migrations)))
	}
	for _, step := range migrations[done:] {
		if err := step(tx, now); err != nil {
			return err
		}
	}
	return nil
}

// markMigrated must be called after keyAlive is set.
func markMigrated(tx *bolt.Tx) error {
	meta := bucket(tx, bucketMeta)
	return meta.Put(keyMigrated, append(encodeNumber(uint64(len(migrations))), meta.Get(keyAlive)...))
}

// rewrite stores the values of a bucket again for which convert reports a change. It visits the keys with a prefix.
func rewrite[T any](tx *bolt.Tx, name, prefix string, convert func(key string, value *T) (changed bool)) error {
	converted := make(map[string]*T)
	err := read(tx, name, func(key string, data []byte) error {
		if !strings.HasPrefix(key, prefix) {
			return nil
		}
		value := new(T)
		err := json.Unmarshal(data, value)
		if err == nil && convert(key, value) {
			converted[key] = value
		}
		return err
	})
	for k, value := range converted {
		err = cmp.Or(err, writeValue(tx, key{name, k}, value))
	}
	return err
}

// migrateRecords applies Record.Migrate. It also corrects the dates of other nodes' records, because version 0.5 stored
// any date that a confined worker sent. That limit is fixed, because this node's clock may be wrong at a start.
func migrateRecords(tx *bolt.Tx, now time.Time) error {
	run := func(_ string, r *Run) bool { return r.migrate() }
	missed := func(_ string, x *Missed) bool { return x.migrate() }
	foreign := func(r Record) bool {
		redated := r.Redate(LatestTime, now)
		return r.Migrate() || redated
	}
	return cmp.Or(
		rewrite(tx, bucketRuns, "", run),
		rewrite(tx, bucketStarted, "", run),
		rewrite(tx, bucketMissed, "", missed),
		rewrite(tx, bucketCluster, string(kindRun), func(_ string, r *Run) bool { return foreign(Record{Run: r}) }),
		rewrite(tx, bucketCluster, string(kindMissed), func(_ string, x *Missed) bool { return foreign(Record{Missed: x}) }),
		rewrite(tx, bucketAnnotations, "", func(_ string, n *Annotation) bool { return Record{Annotation: n}.Migrate() }),
		rewrite(tx, bucketUnreported, missedReportPrefix, missed),
		rewrite(tx, bucketUnreported, "", func(key string, r *Run) bool { return !strings.HasPrefix(key, missedReportPrefix) && r.migrate() }),
	)
}

// migrateJournal gives a code to the cancellations that versions up to 0.8 have journaled only as text.
func migrateJournal(tx *bolt.Tx, _ time.Time) error {
	return rewrite(tx, bucketValues, JournalPrefix, func(_ string, entry *[]byte) bool {
		before := *entry
		*entry = withCancelCode(before)
		return !bytes.Equal(before, *entry)
	})
}

// withCancelCode returns an entry of the journal with Cancellation.Code, if its run is being cancelled.
func withCancelCode(entry []byte) []byte {
	var c Cancellation
	var fields map[string]json.RawMessage
	if json.Unmarshal(entry, &c) != nil || c.Text == "" || c.Code != "" || json.Unmarshal(entry, &fields) != nil {
		return entry
	}
	fields["CancelCode"], _ = json.Marshal(cmp.Or(endingInText(c.Text), Requested)) // cannot fail for text
	entry, _ = json.Marshal(fields)                                                 // cannot fail for decoded values
	return entry
}

// migrateClusterAlarms moves the checks of the cluster to ClusterJob. Version 0.2 stored them without a job.
func migrateClusterAlarms(tx *bolt.Tx, _ time.Time) error {
	old := make(map[string]storedAlarm)
	withoutJob := string(kindAlarm) + "\x00"
	err := read(tx, bucketCluster, func(name string, data []byte) error {
		if !strings.HasPrefix(name, withoutJob) {
			return nil
		}
		return into(old)(name, data)
	})
	for name, a := range old {
		a.Job = ClusterJob
		if k := clusterKey(kindAlarm, a.key()); bucket(tx, k.bucket).Get([]byte(k.name)) == nil {
			err = cmp.Or(err, writeValue(tx, k, a))
		}
		err = cmp.Or(err, writeValue(tx, key{bucketCluster, name}, nil))
	}
	return err
}

// migrateEntries adds the ID of an edited crontab line, which version 0.8 stored by itself, to CrontabEntry.FormerIDs.
func migrateEntries(tx *bolt.Tx, _ time.Time) error {
	type oldEntry struct {
		CrontabEntry
		Replaced string `json:"replaced,omitempty"`
	}
	convert := func(_ string, value *[]byte) (changed bool) {
		var entries []oldEntry
		_ = json.Unmarshal(*value, &entries) // A damaged list stays as it is.
		for i := range entries {
			changed = changed || entries[i].Replaced != ""
			entries[i].addFormerIDs(entries[i].Replaced)
			entries[i].Replaced = ""
		}
		*value, _ = json.Marshal(entries) // Encoding what was decoded cannot fail.
		return changed
	}
	return cmp.Or(rewrite(tx, bucketValues, entriesValue, convert), rewrite(tx, bucketValues, machineEntriesValue, convert))
}
