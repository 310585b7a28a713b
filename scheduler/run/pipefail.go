package run

import (
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"time"
)

const (
	systemShell = "/bin/sh"

	// exitBrokenPipe is the exit code that a shell reports for a command that SIGPIPE has killed.
	exitBrokenPipe = 141

	// dashEcho makes the echo of bash behave like that of dash, which expands backslashes and has only the option -n. No
	// option of bash has that effect. The text has no newline, so that errors in the command keep their line numbers.
	dashEcho = `echo() { local IFS=' '; case ${1-} in -n) shift; printf %b "$*";; *) printf '%b\n' "$*";; esac; }; `
)

// Pipefail says how the failure of a part of a pipeline affects the exit code of a command.
type Pipefail uint8

// The values of Pipefail. They are part of a Handover.
const (
	NoPipefail Pipefail = iota
	// PipefailInScript reports the exit code of the shell as it is. SIGPIPE may have ended the script early.
	PipefailInScript
	// PipefailInPipeline is for a command that is one pipeline. SIGPIPE then only means that a reader such as head has
	// not needed the rest of its input, so the exit code is reported as 0.
	PipefailInPipeline
)

// exitCode returns the exit code of a run whose shell has exited with code.
func (p Pipefail) exitCode(code int) int {
	if p == PipefailInPipeline && code == exitBrokenPipe {
		return 0
	}
	return code
}

// PipefailArgv returns the arguments that run a command line as the system's shell would, but with the option pipefail.
// It returns nil if this machine has no shell with that option.
func PipefailArgv(line string) []string {
	if runtime.GOOS == "windows" {
		return nil
	}
	if systemShellHasPipefail() {
		return []string{systemShell, "-o", "pipefail", "-c", line}
	}
	for _, bash := range []string{"/bin/bash", "/usr/bin/bash", "/usr/local/bin/bash"} {
		if _, err := os.Stat(bash); err == nil {
			return bashArgv(bash, line)
		}
	}
	return nil
}

// bashArgv lets bash stand in for dash, which lacks pipefail before Debian 13. Like dash, it then reads no startup
// files and does not expand braces.
func bashArgv(bash, line string) []string {
	if strings.Contains(line, "echo") {
		line = dashEcho + line
	}
	return []string{bash, "--posix", "--norc", "+B", "-o", "pipefail", "-c", line, systemShell}
}

// knownPipefail is the result of systemShellHasPipefail, once the shell has answered.
var knownPipefail atomic.Pointer[bool]

func systemShellHasPipefail() bool {
	if known := knownPipefail.Load(); known != nil {
		return *known
	}
	r := Start(Spec{Argv: []string{systemShell, "-o", "pipefail", "-c", ":"}, ExecutionTimeout: 10 * time.Second}).Result()
	if r.Started() && r.ExitCode >= 0 { // Other failures, such as a lack of memory, may be temporary.
		knownPipefail.Store(new(r.ExitCode == 0))
	}
	return r.ExitCode == 0
}
