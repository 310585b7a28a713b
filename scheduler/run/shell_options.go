package run

import (
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"
)

// Shell is a shell together with its options.
type Shell struct {
	Program  string // "" is the system's shell
	ErrExit  bool   // the option -e
	Pipefail bool

	// TellsLine makes bash write the number of the line at which -e stops it to the file in OutputVariable, after
	// FailedLinePrefix. A line within a function needs ErrTrace, the option -E. Other shells cannot tell the line.
	TellsLine, ErrTrace bool

	standsIn bool // Program is bash, and replaces a system shell that lacks pipefail
}

// IsBash reports whether a shell setting names bash.
func IsBash(program string) bool { return filepath.Base(program) == "bash" }

// SupportingPipefail returns the shell for a command that needs pipefail. s must be bash or the system's shell. If the
// system's shell lacks the option, as dash does before Debian 13, bash stands in. Without bash, the option is dropped.
func (s Shell) SupportingPipefail() Shell {
	if IsBash(s.Program) || systemShellHasPipefail() {
		return s
	}
	for _, bash := range []string{"/bin/bash", "/usr/bin/bash", "/usr/local/bin/bash"} {
		if _, err := os.Stat(bash); err == nil {
			s.Program, s.standsIn = bash, true
			return s
		}
	}
	s.Pipefail = false
	return s
}

// Words returns the program and its options.
func (s Shell) Words() []string {
	words := []string{ShellArgv(s.Program, "")[0]}
	if s.standsIn { // Like dash, bash then reads no startup files and does not expand braces.
		words = append(words, "--posix", "--norc", "+B")
	}
	if s.ErrExit {
		words = append(words, "-e")
	}
	if s.Pipefail {
		words = append(words, "-o", "pipefail")
	}
	return words
}

// Command returns the arguments and the environment that run a command line with the variables in env.
func (s Shell) Command(line string, env []string) (argv, fullEnv []string) {
	setup, env := s.setup(env)
	argv = append(s.Words(), ShellArgv(s.Program, setup+line)[1:]...)
	if s.standsIn {
		argv = append(argv, systemShell) // $0
	}
	return argv, env
}

// Script returns the arguments and the environment that run a script. arguments begins with the path of the script.
func (s Shell) Script(arguments, env []string) (argv, fullEnv []string) {
	setup, env := s.setup(env)
	if setup != "" {
		env = append(slices.Clip(env), setupVariable+"=unset "+setupVariable+"; "+setup)
	}
	return append(s.Words(), arguments...), env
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
