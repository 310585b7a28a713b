package watch

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// TestStampFiles: an edit is noticed although it keeps the size and the modification time,
// as tools do that copy files with their times.
func TestStampFiles(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.yaml")
	write := func(text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(path, time.Time{}, time.Unix(1e9, 0)); err != nil {
			t.Fatal(err)
		}
	}
	stamps := Stamps{}
	write("jobs: [] # 1")
	stamps.Add(path)
	if write("jobs: [] # 1"); stamps.Changed() {
		t.Error("the same content counts as a change")
	}
	if write("jobs: [] # 2"); !stamps.Changed() {
		t.Error("another content counts as none")
	}
}
