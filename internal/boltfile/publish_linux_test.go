package boltfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/yacron2/yacron2/test/testutil"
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
	for _, content := range []string{"first", "second"} {
		temp := filepath.Join(dir, content)
		if err := os.WriteFile(temp, []byte(content), 0o600); err != nil {
			t.Error(err)
		}
		if err := publish(temp, path); content == "first" && err != nil || content == "second" && !errors.Is(err, fs.ErrExist) {
			t.Errorf("publishing the %s file: %v", content, err)
		}
	}
	if got, err := os.ReadFile(path); err != nil || string(got) != "first" {
		t.Errorf("the file has %q, %v", got, err)
	}
}
