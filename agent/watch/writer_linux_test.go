package watch

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestAddWaitsForAWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "jobs.yaml")
		f, err := os.Create(path)
		testutil.Must(t, err)
		add := func() time.Duration {
			began, seen := time.Now(), Stamps{}
			testutil.Must(t, os.Chtimes(path, began, began))
			if seen.Add(path); seen.Changed() {
				t.Error("the fingerprint is outdated")
			}
			return time.Since(began)
		}
		if took := add(); took != writerWait {
			t.Errorf("a file that stays open took %v", took)
		}
		time.AfterFunc(time.Second, func() { _, _ = f.WriteString("jobs: []"); f.Close() })
		if took := add(); took < time.Second || took >= writerWait {
			t.Errorf("a file that is closed after a second took %v", took)
		}
		if took := add(); took != 0 {
			t.Errorf("a closed file took %v", took)
		}
	})
}
