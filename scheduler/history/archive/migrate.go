package archive

import (
	"bytes"
	"slices"
)

// migrations convert the records that earlier versions have stored. Their numbers are their positions, from 1, so add new
// ones at the end. Each converts one record in place, and must be safe to repeat.
var migrations = []func(t *txn, number, packed []byte){
	migrateRecord,
}

// migrated is the value of keyMigrated. It says that the records up to a number have passed the first migrations. Each write of this version
// advances it, so the records that an earlier version adds after a downgrade are converted at the next upgrade.
type migrated struct {
	Migrations int    `json:"migrations"`
	UpTo       uint64 `json:"upto"`
}

// migrateBatch is how many records one transaction visits. A crash loses only the work of the last transaction.
const migrateBatch = 100 * chunk

// migrate converts the records that have not passed all migrations.
func (f *file) migrate() error {
	for !f.isMigrated {
		done := false
		if err := f.update(func(t *txn) error { done = t.migrateNext(migrateBatch); return nil }); err != nil {
			return err
		}
		f.isMigrated = done
	}
	return nil
}

// migrateNext converts up to limit records, and reports whether there were no more.
func (t *txn) migrateNext(limit int) (done bool) {
	var progress migrated
	t.getJSON(bucketMeta, keyMigrated, &progress)
	if progress.Migrations < len(migrations) {
		progress = migrated{Migrations: len(migrations)}
	}
	var numbers [][]byte
	for number := range t.from(bucketLog, nil, encodeNumber(progress.UpTo+1)) {
		if numbers = append(numbers, bytes.Clone(number)); len(numbers) == limit {
			break
		}
	}
	for _, number := range numbers {
		for _, step := range migrations {
			step(t, number, t.get(bucketLog, number))
		}
		progress.UpTo = decodeNumber(number)
	}
	t.putJSON(bucketMeta, keyMigrated, progress)
	return len(numbers) < limit
}

// markMigrated notes that all records so far are in today's form.
func (t *txn) markMigrated() {
	t.putJSON(bucketMeta, keyMigrated, migrated{len(migrations), t.bucket(bucketLog).Sequence()})
}

// migrateRecord applies history.Record.Migrate, which changes no field that the indexes use.
func migrateRecord(t *txn, number, packed []byte) {
	isScheduledSuccess := hasPhrase(packed, scheduledPhrase) && hasPhrase(packed, successPhrase) && !bytes.Contains(packed, []byte(`"notes"`))
	if isScheduledSuccess { // Nearly all records take this shortcut, which keeps the first start quick.
		return
	}
	if r, ok := t.decode(number); ok && r.Migrate() { // Save and the pruner deal with damaged records.
		data, err := pack(r.Record)
		t.fail(err)
		t.put(bucketLog, r.number, data)
	}
}

func hasPhrase(packed []byte, phrase string) bool {
	return bytes.IndexByte(packed, byte(slices.Index(phrases, phrase))) >= 0 //nolint:gosec // there are fewer than 32
}
