package jobfiles

import (
	"bytes"
	"os"
	"path/filepath"
)

// isUsedByProcess reports whether the environment of any process names an area, as the Variable of a run does.
func isUsedByProcess(area string) bool {
	paths, _ := filepath.Glob("/proc/[0-9]*/environ") // The pattern is valid.
	for _, path := range paths {
		environ, _ := os.ReadFile(path) // The process may have ended, or belong to a different account.
		if bytes.Contains(environ, []byte("/"+area+"/")) {
			return true
		}
	}
	return len(paths) == 0 // Without /proc, nothing is known.
}
