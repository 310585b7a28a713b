package run

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/yacron2/yacron2/test/testutil"
)

// A lease on a program blocks its exec, as a dead network mount does. The kernel breaks the lease after 45 seconds.
func TestExecThatHangsBlocksNothingElse(t *testing.T) {
	if fastestWay().Load() >= withForkExec {
		testutil.Missing(t, "Linux 5.5 on amd64 or arm64, because syscall.ForkExec blocks the garbage collector")
	}
	path := filepath.Join(t.TempDir(), "program")
	writeFile(t, path, "#!/bin/sh\n", 0o700)
	program, err := os.Open(path)
	testutil.Must(t, err)
	defer program.Close()
	lease := func(command, kind int) (int, error) { return unix.FcntlInt(program.Fd(), command, kind) }
	if _, err := lease(unix.F_SETLEASE, unix.F_WRLCK); err != nil {
		testutil.Missing(t, "file leases: "+err.Error())
	}
	r, w, err := os.Pipe()
	testutil.Must(t, err)
	defer r.Close()

	begin, started := time.Now(), make(chan *Process)
	go func() { started <- Start(Spec{Argv: []string{path}, CaptureStdout: true}) }()
	testutil.Await(t, "the exec", func() bool {
		kind, _ := lease(unix.F_GETLEASE, 0)
		return kind != unix.F_WRLCK
	})
	runtime.GC()
	new(Reaper).reap(0)
	if w.Close(); copiesPart() {
		if _, err := r.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("the pipe of another run: %v", err)
		}
	}
	if took := time.Since(begin); took > 30*time.Second {
		t.Errorf("waited %s for the exec", took)
	}
	_, _ = lease(unix.F_SETLEASE, unix.F_UNLCK) // it may be broken
	if result := (<-started).Result(); result.ExitCode != 0 {
		t.Errorf("afterwards: %+v", result)
	}
}
