//go:build unix

package valuefile

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestUnreadFileIsPrivateAndRemoved(t *testing.T) {
	id := rand.Text()
	path := CreateUnread(id, nil)
	require.FileExists(t, path)
	dir := filepath.Dir(path)
	info, err := os.Stat(dir)
	require.NoError(t, err)
	assert.Equal(t, os.FileMode(0o700), info.Mode().Perm(), "mode of the directory")

	require.NoError(t, os.WriteFile(path+".tmp", nil, 0o600))
	RemoveUnread(id)
	assert.NoDirExists(t, dir)
}

func TestUnreadFileNeverReusesADirectory(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	id := rand.Text()
	used := map[string]bool{}
	for range unreadParents() { // Some of them are writable only for root.
		path := CreateUnread(id, nil)
		t.Cleanup(func() { RemoveUnread(id) })
		assert.False(t, used[path], "%s should not be used twice", path)
		used[path] = path != Unavailable
	}
	assert.Equal(t, Unavailable, CreateUnread(id, nil), "path if no directory can be created")
}

// BenchmarkThousandFiles is what the files of 1,000 runs cost.
func BenchmarkThousandFiles(b *testing.B) {
	ids := make([]string, 1000)
	for i := range ids {
		ids[i] = rand.Text()
	}
	b.Run("unread", func(b *testing.B) {
		for b.Loop() {
			for _, id := range ids {
				require.NotEqual(b, Unavailable, CreateUnread(id, nil))
			}
			for _, id := range ids {
				RemoveUnread(id)
			}
		}
	})
	b.Run("in-data-directory", func(b *testing.B) {
		dataDir := b.TempDir()
		for b.Loop() {
			for range ids {
				_, err := Create(dataDir, nil)
				require.NoError(b, err)
			}
			RemoveOthers(dataDir, nil)
		}
	})
}
