//go:build unix

package roster

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestOnlyTheOwnerCanReadThePrivateKey(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	require.NoError(t, newIdentity("a").Save(dir))
	for path, want := range map[string]os.FileMode{dir: 0o700, filepath.Join(dir, FileName): 0o600} {
		info, err := os.Stat(path)
		require.NoError(t, err)
		assert.Equal(t, want.String(), info.Mode().Perm().String(), "mode of %s", path)
	}
}
