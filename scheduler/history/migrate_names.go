package history

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/yacron2/yacron2/core"
)

// migrateRenames converts the renames of version 0.10, which began a new state under the new name. That name is therefore
// the job's ID.
func migrateRenames(tx *bolt.Tx, _ time.Time) error {
	const oldValue = "renamed jobs"
	var renames map[string]struct {
		From string    `json:"from"`
		At   time.Time `json:"at"`
	}
	var namings []core.Naming
	readLocalValue(tx, oldValue, &renames)
	readLocalValue(tx, namesValue, &namings)
	if len(renames) == 0 {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(renames)) {
		if !slices.ContainsFunc(namings, func(n core.Naming) bool { return n.Name == name }) {
			id, rename := core.JobID(name), renames[name]
			namings = append(namings, core.Naming{Name: name, ID: id, Key: id, From: rename.From, At: core.TimeOf(rename.At)})
		}
	}
	data, _ := json.Marshal(namings) // cannot fail for numbers and text
	return writeValue(tx, key{bucketValues, namesValue}, data)
}

// readLocalValue decodes a JSON value of LocalKV. It ignores a value that is missing or damaged.
func readLocalValue(tx *bolt.Tx, name string, into any) {
	var data []byte
	if json.Unmarshal(bucket(tx, bucketValues).Get([]byte(name)), &data) == nil {
		_ = json.Unmarshal(data, into)
	}
}
