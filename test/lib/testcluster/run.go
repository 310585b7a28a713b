package testcluster

import (
	"os"
	"os/exec"
	"runtime"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Run is one run of a program.
type Run struct {
	Cmd    *exec.Cmd     // its ProcessState is set when Exited is closed
	Exited chan struct{} // closed when the process has exited and was reaped
}

// Launch starts a program and appends its output to a file. prepare, if not nil, can change the command. The
// caller must end the program, at the latest in the test's cleanup.
func Launch(cmd *exec.Cmd, logFile string, prepare func(*exec.Cmd)) (*Run, error) {
	log, err := os.OpenFile(logFile, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close() // the process has its own descriptor
	cmd.Stdout, cmd.Stderr = log, log
	if prepare != nil {
		prepare(cmd)
	}
	r, started := &Run{Cmd: cmd, Exited: make(chan struct{})}, make(chan error)
	go func() { // ends with the process
		// The kernel sends Pdeathsig when the parent's thread ends, so no other goroutine may lock and end this one.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		defer close(r.Exited)
		started <- cmd.Start()
		_ = cmd.Wait() // the result is in cmd.ProcessState
	}()
	if err := <-started; err != nil {
		return nil, err
	}
	return r, nil
}

// Running reports whether the process has not exited yet. It is false for a nil Run.
func (r *Run) Running() bool {
	if r == nil {
		return false
	}
	select {
	case <-r.Exited:
		return false
	default:
		return true
	}
}

// Freeze stops the process and waits until all its threads have stopped, because they can still answer a
// request just after the signal. Connections stay open.
func (r *Run) Freeze() error {
	if err := r.Cmd.Process.Signal(freeze); err != nil {
		return err
	}
	return testutil.Within(Patience, testutil.Every(time.Millisecond)).Poll(func() error {
		if !r.Running() {
			return os.ErrProcessDone
		}
		return stopped(r.Cmd.Process.Pid)
	})
}

// Thaw ends a Freeze.
func (r *Run) Thaw() error { return r.Cmd.Process.Signal(thaw) }
