package boltfile

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestNewFileSurvivesAPowerCut(t *testing.T) {
	survived := testutil.AfterPowerCut(t, func(dir string) { require.NoError(t, Create(filepath.Join(dir, "db"))) })
	assert.FileExists(t, filepath.Join(survived, "db"))
}

func TestReplacementSurvivesAPowerCut(t *testing.T) {
	bucket := []byte("new")
	addBucket := func(tx *bolt.Tx) error {
		_, err := tx.CreateBucket(bucket)
		return err
	}
	survived := testutil.AfterPowerCut(t, func(dir string) {
		old, err := OpenOrCreate(filepath.Join(dir, "db"), 0)
		require.NoError(t, err)
		next, err := old.Replace(func(db *bolt.DB) error { return db.Update(addBucket) })
		require.NoError(t, err)
		require.NoError(t, next.Close())
	})

	f, err := Open(filepath.Join(survived, "db"), 0, 0)
	require.NoError(t, err)
	defer f.Close()
	tx, err := f.Begin(false)
	require.NoError(t, err)
	defer tx.Rollback()
	assert.NotNil(t, tx.Bucket(bucket), "bucket of the replacement")
}
