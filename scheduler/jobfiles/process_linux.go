package jobfiles

import (
	"bytes"
	"os"
	"path/filepath"
)

// isUsedByProcess reports whether the environment or the arguments of any process name an area, as those of a run do.
func isUsedByProcess(area string) bool {
	processes, _ := filepath.Glob("/proc/[0-9]*") // The pattern is valid.
	for _, process := range processes {
		for _, file := range []string{"environ", "cmdline"} {
			text, _ := os.ReadFile(filepath.Join(process, file)) // The process may have ended, or belong to a different account.
			if bytes.Contains(text, []byte("/"+area+"/")) {
				return true
			}
		}
	}
	return len(processes) == 0 // Without /proc, nothing is known.
}
