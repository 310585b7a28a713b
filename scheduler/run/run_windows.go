package run

import (
	"errors"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// Windows has neither signals nor process groups that can be signalled to end, so both steps of a
// cancellation terminate the process itself.

func (c *child) terminateGroup() { _ = c.process.Kill() }

func (c *child) killGroup() error { return c.process.Kill() }

func (c *child) groupLives() bool { return false }

func (s *Spec) attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{HideWindow: true, CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}

func closeInherited() {}

func ownPeak() int64 { return 0 }

func exitOfState(state *os.ProcessState, _ int64) exit {
	return exit{
		code:   state.ExitCode(),
		user:   state.UserTime().Round(time.Microsecond),
		system: state.SystemTime().Round(time.Microsecond),
	}
}

// SignalName returns "unknown": Windows has no signals.
func SignalName(int) string { return "unknown" }

// program returns the file to execute.
func (s *Spec) program() (string, error) {
	path, err := exec.LookPath(s.Argv[0])
	if err != nil {
		return "", &notInPath{name: s.Argv[0]}
	}
	return path, nil
}

// explain returns the exit code and the error text for a command that was not started.
func explain(s *Spec, err error) (code int, text string) {
	if info, statErr := os.Stat(s.Dir); s.Dir != "" && (statErr != nil || !info.IsDir()) {
		return ExitNotFound, "working directory " + s.Dir + " does not exist"
	}
	if os.IsPermission(err) {
		return ExitNotExecutable, s.Argv[0] + " may not be executed"
	}
	return ExitNotFound, "not started: " + withoutPath(err).Error()
}

func setNice(int, int) error { return errors.New("nice levels are not supported on Windows") }

// tryFiles does nothing: on Windows, a start that hangs blocks only its own thread.
func (s *Spec) tryFiles(string) {}
