package scheduler

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A lease on a program blocks its start, as a dead network mount does. The kernel breaks the lease after 45 seconds.
func TestStartThatHangsCanBeEnded(t *testing.T) {
	for outcome, timeout := range map[history.Outcome]time.Duration{history.Cancelled: 0, history.Failure: time.Millisecond} {
		t.Run(string(outcome), func(t *testing.T) {
			a := newAgent(t)
			path := filepath.Join(a.dir, "program")
			must(t, os.WriteFile(path, []byte("#!/bin/sh\necho >ran\n"), 0o700))
			program, err := os.Open(path)
			must(t, err)
			defer program.Close()
			if _, err := unix.FcntlInt(program.Fd(), unix.F_SETLEASE, unix.F_WRLCK); err != nil {
				testutil.Missing(t, "file leases: "+err.Error())
			}
			a.Apply(Plan{Jobs: []*jobspec.Job{a.shell(t, "j", never, "", func(j *jobspec.Job) {
				j.Command, j.ExecutionTimeout = jobspec.Command{Argv: []string{path}}, timeout
			})}})
			go a.StartJob(t.Context(), "j")
			if timeout == 0 {
				testutil.Await(t, "the start", func() bool {
					kind, _ := unix.FcntlInt(program.Fd(), unix.F_GETLEASE, 0)
					return kind != unix.F_WRLCK
				})
				must(t, a.CancelJob(t.Context(), "j"))
			}
			last := a.lastRun(t, "j")
			assert.Equal(t, outcome, last.Outcome, "outcome")
			assert.Equal(t, timeout > 0, *last.ExitCode == run.ExitTimeout, "whether exit code %d means a timeout", *last.ExitCode)
			require.NotEmpty(t, last.Notes, "notes")
			assert.Contains(t, last.Notes[0], "the start hung", "first note")
			must(t, a.Stop(t.Context()))
			program.Close()
			if _, err := os.Stat(filepath.Join(a.dir, "ran")); err == nil || len(a.history.Runs("j")) != 1 {
				t.Errorf("the command: %v; runs: %+v", err, a.history.Runs("j"))
			}
		})
	}
}
