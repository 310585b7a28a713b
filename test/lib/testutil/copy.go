package testutil

import (
	"os"
	"testing"
)

// CopyDir copies a directory into a temporary one, and returns the path of the copy. Tests load configuration files
// from such a copy, because the loader warns if the checkout belongs to a different account.
func CopyDir(tb testing.TB, dir string) string {
	tb.Helper()
	target := tb.TempDir()
	Must(tb, os.CopyFS(target, os.DirFS(dir)))
	return target
}
