//go:build unix

package watch

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Writing a configuration into a pipe sets its time. A reload for that would find it empty.
func TestPipeDoesNotChange(t *testing.T) {
	path, stamps := filepath.Join(t.TempDir(), "pipe"), Stamps{}
	testutil.Must(t, syscall.Mkfifo(path, 0o600))
	stamps.Add(path)
	testutil.Must(t, os.Chtimes(path, time.Time{}, time.Unix(1e9, 0)))
	if stamps.Changed() {
		t.Error("a new modification time counts as a change")
	}
}
