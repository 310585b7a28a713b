package boltfile

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestPublish(t *testing.T) {
	t.Run("hard links", func(t *testing.T) { testPublish(t) })
	t.Run("no hard links", func(t *testing.T) {
		testutil.WithoutHardLinks(t, func() { testPublish(t) })
	})
}

func testPublish(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "file")
	publishText := func(content string) error {
		temp := filepath.Join(dir, content)
		assert.NoError(t, os.WriteFile(temp, []byte(content), 0o600))
		return publish(temp, path)
	}
	assert.NoError(t, publishText("first"), "publishing a new file")
	assert.ErrorIs(t, publishText("second"), fs.ErrExist, "publishing over an existing file")
	if got, err := os.ReadFile(path); err != nil || string(got) != "first" {
		t.Errorf("the file has %q, %v", got, err)
	}
}
