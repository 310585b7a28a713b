package history

import (
	"path/filepath"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// exFAT and some network mounts have no hard links.
func TestWithoutHardLinks(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.db")
	testutil.WithoutHardLinks(t, func() {
		for range 2 {
			f, err := OpenFile(DefaultFileConfig(path))
			if err != nil {
				t.Error(err)
				return
			}
			if err := f.Close(); err != nil {
				t.Error(err)
			}
		}
	})
}
