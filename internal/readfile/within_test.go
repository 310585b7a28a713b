package readfile

import (
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
)

func TestHungDirectoryBlocksOnlyItsFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mount := filepath.FromSlash("/mnt/share")
		responds := make(chan struct{})
		probe(filepath.Join(mount, "a", "b"), func(dir string) (fs.FileInfo, error) {
			if strings.HasPrefix(dir, mount) {
				<-responds
			}
			return nil, nil
		})
		for path, want := range map[string]bool{"/mnt/share/other/env": true, "/mnt/shared": false, "/mnt": false} {
			if got := isBlocked(filepath.FromSlash(path)); got != want {
				t.Errorf("isBlocked(%s) is %v, want %v", path, got, want)
			}
		}
		close(responds)
		synctest.Wait()
		if isBlocked(filepath.Join(mount, "env")) {
			t.Error("a file is still blocked after its mount has responded")
		}
	})
}
