package pki

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestReplacedFileSurvivesAPowerCut(t *testing.T) {
	survived := testutil.AfterPowerCut(t, func(dir string) {
		require.NoError(t, WriteFile(filepath.Join(dir, "key"), []byte("old"), 0o600))
		require.NoError(t, WriteFile(filepath.Join(dir, "key"), []byte("new"), 0o600))
	})
	content, err := os.ReadFile(filepath.Join(survived, "key"))
	require.NoError(t, err)
	assert.Equal(t, "new", string(content), "content of the file")
}
