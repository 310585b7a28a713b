package testutil

import (
	"io/fs"
	"path/filepath"
	"testing"
)

// ExpectPrivate checks that only the owner can access a directory and everything in it.
func ExpectPrivate(tb testing.TB, dir string) {
	tb.Helper()
	Must(tb, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode().Perm()&0o077 != 0 {
			tb.Errorf("%s has the mode %v, want no access for other accounts", path, info.Mode())
		}
		return err
	}))
}
