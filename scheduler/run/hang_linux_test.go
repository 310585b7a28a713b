package run

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A lease on a file blocks its readers, as a dead network mount does. The kernel breaks the lease after 45 seconds.
func TestStartThatHangs(t *testing.T) {
	for name, c := range map[string]struct {
		program string
		abort   error
		code    int
	}{
		"the mount returns": {"./leased", nil, 0},
		"cancelled":         {"./leased", context.Canceled, ExitNotExecutable},
		"in the PATH":       {"leased", context.DeadlineExceeded, ExitTimeout},
		"an interpreter":    {"./script", context.DeadlineExceeded, ExitTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			writeFile(t, filepath.Join(dir, "leased"), "#!/bin/sh\n", 0o700)
			writeFile(t, filepath.Join(dir, "script"), "#!./leased\n", 0o700)
			leased, err := os.Open(filepath.Join(dir, "leased"))
			testutil.Must(t, err)
			defer leased.Close()
			if _, err := unix.FcntlInt(leased.Fd(), unix.F_SETLEASE, unix.F_WRLCK); err != nil {
				testutil.Missing(t, "file leases: "+err.Error())
			}

			abort, started := make(chan error, 1), make(chan *Process)
			go func() {
				started <- Start(Spec{Argv: []string{c.program}, Dir: dir, Env: []string{"PATH=" + dir}, Abort: abort})
			}()
			testutil.Await(t, "a reader", func() bool {
				kind, _ := unix.FcntlInt(leased.Fd(), unix.F_GETLEASE, 0)
				return kind != unix.F_WRLCK
			})
			runtime.GC() // it would wait for a fork
			aborted := c.abort != nil
			if aborted {
				abort <- c.abort
			} else {
				leased.Close()
			}
			p := <-started
			r := p.Result()
			assert.Equal(t, c.code, r.ExitCode, "exit code")
			assert.Equal(t, !aborted, r.Started(), "whether the process started; start error: %q", r.StartError)
			assert.Equal(t, aborted, p.Blocked(), "whether the start is still blocked")
			leased.Close()
			testutil.Await(t, "the end of the abandoned call", func() bool { return !p.Blocked() })
		})
	}
}
