//go:build unix

package states

import (
	"path/filepath"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestStatesArePrivate(t *testing.T) {
	w := open(t, filepath.Join(t.TempDir(), "new"))
	testutil.ExpectPrivate(t, w.dir)
}
