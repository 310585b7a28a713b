//go:build unix

package report

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/internal/safefile"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestReportGetsNoPrivateFileThroughALink(t *testing.T) {
	testutil.Root(t)
	t.Chdir(t.TempDir())
	testutil.Must(t, os.WriteFile("private", []byte("value"), 0o600))
	testutil.Must(t, os.Symlink("private", "link"))
	testutil.Must(t, os.Lchown("link", 1, 1))
	value, err := Secret{FromFile: "link"}.ResolveForReport()
	assert.ErrorIs(t, err, safefile.ErrForeignLink, "reading through another user's link returned %q", value)
}
