package run

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/windows"
)

// attributes returns how the child is started. It stays suspended until newGroup resumes it.
func (s *Spec) attributes() *syscall.SysProcAttr {
	attr := &syscall.SysProcAttr{HideWindow: true, CreationFlags: windows.CREATE_NEW_PROCESS_GROUP | windows.CREATE_SUSPENDED}
	if isCmdScript(s.Argv) {
		// Go would escape quotes with backslashes, which cmd.exe does not understand. cmd.exe removes the outer
		// pair of quotes, and interprets the text between them unchanged.
		attr.CmdLine = syscall.EscapeArg(s.Argv[0]) + ` /c "` + s.Argv[2] + `"`
	}
	return attr
}

// isCmdScript reports whether argv has the form "cmd.exe /c SCRIPT".
func isCmdScript(argv []string) bool {
	return isCmd(argv[0]) && len(argv) == 3 && strings.EqualFold(argv[1], "/c")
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
