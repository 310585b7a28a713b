package testcluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// WriteScriptJobs writes jobs.yaml with the jobs job-0, job-1 and so on into a directory. Each job has a script and ten
// files of 1 kB, and never fires. A configuration may have only 10,000 files, so more than 900 jobs share their scripts and
// files, but each job has a different combination. The script of job-0 is bin/0.sh.
func WriteScriptJobs(tb testing.TB, dir string, count int) {
	tb.Helper()
	write := func(name, content string) {
		path := filepath.Join(dir, name)
		testutil.Must(tb, os.MkdirAll(filepath.Dir(path), 0o700))
		testutil.Must(tb, os.WriteFile(path, []byte(content), 0o600))
	}
	scripts := min(count, 900)
	for i := range scripts {
		write(fmt.Sprintf("bin/%d.sh", i), fmt.Sprintf("#!/bin/sh\nls \"$YACRON2_FILES/lib\" # %d\n", i))
		for j := range 10 {
			write(fmt.Sprintf("lib/%d/%d.sql", i, j), strings.Repeat(fmt.Sprintf("select %05d, %04d;\n", i, j), 50))
		}
	}
	var jobs strings.Builder
	jobs.WriteString("jobs:\n")
	for i := range count {
		fmt.Fprintf(&jobs, "  - {name: job-%d, schedule: manual, script: bin/%d.sh, files: [lib/%d/*.sql]}\n", i, i%scripts, (i+i/scripts)%scripts)
	}
	write("jobs.yaml", jobs.String())
}
