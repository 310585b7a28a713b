package run

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// Shell is a shell together with its options.
type Shell struct {
	Program  string // "" is the system's shell
	ErrExit  bool   // the option -e
	Pipefail bool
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
	if !s.standsIn {
		return append(s.Words(), ShellArgv(s.Program, line)[1:]...), env
	}
	// Bash's special variables must behave like ordinary variables, as they do in dash. A variable loses its special meaning,
	// even if it is read-only, if bash inherits it from the environment and then unsets it.
	unset := "unset"
	for name := range strings.FieldsSeq(bashVariables) {
		if !slices.ContainsFunc(env, func(pair string) bool { return strings.HasPrefix(pair, name+"=") }) {
			env, unset = append(slices.Clip(env), name+"="), unset+" "+name
		}
	}
	return append(s.Words(), "-c", unset+"; "+dashEcho+dashPrintf+line, systemShell), env
}

// These texts make bash behave like dash. They have no newline, so that errors in the command keep their line numbers.
const (
	bashVariables = "BASH BASHPID BASH_VERSION DIRSTACK EPOCHREALTIME EPOCHSECONDS EUID FUNCNAME GROUPS HISTCMD HOSTTYPE " +
		"LINENO MACHTYPE OSTYPE RANDOM SECONDS SRANDOM UID"

	// untraced keeps the rest of a function out of the output of set -x.
	untraced = `{ local - && set +x; } 2>/dev/null; `

	// The echo of dash has only the option -n, and expands backslashes as printf %b does. Bash knows more escape sequences, so
	// a text that contains one of them is printed by dash. The text is passed through a pipe, because it may be too long for
	// an argument.
	dashEcho = `echo() { ` + untraced + `local IFS=' ' format='%b\n'; [ "${1-}" != -n ] || { format=%b; shift; }; case $* in *\\[xuUE]*) ` +
		`builtin printf %s. "$*" | /bin/sh -c 'text=$(/bin/cat); printf "$0" "${text%.}"' "$format";; *) builtin printf "$format" "$*";; esac; }; `

	// dashPrintf calls the printf of dash for the formats that the two shells treat differently.
	dashPrintf = `printf() { ` + untraced + `case ${1-} in *\\[xuUE\"\'?]* | *%b*) /bin/sh -c 'printf "$@"' "$0" "$@";; *) builtin printf "$@";; esac; }; `
)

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
