package run

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// This file has the commands that a Shell runs before a job's own text.

// setupVariable passes the result of Shell.setup to a script.
const setupVariable = "YACRON2_SHELL_SETUP"

// SetupCall must begin the first line of a script if its Shell supports pipefail or tells the line. It does nothing if the
// script is started in any other way than by Shell.Script.
const SetupCall = `eval "${` + setupVariable + `-}"; `

// setup returns the commands that the shell must run first, and the environment that they need. The commands have no
// newline, so that errors keep their line numbers.
func (s Shell) setup(env []string) (commands string, fullEnv []string) {
	if s.standsIn {
		commands, env = unsetBashVariables(env)
		commands += dashEcho + dashPrintf
	}
	if s.TellsLine && s.isBash() {
		commands += tellLine
		if s.ErrTrace {
			commands += "set -E; "
		}
	}
	return commands, env
}

func (s Shell) isBash() bool {
	return IsBash(s.Program) || cmp.Or(s.Program, systemShell) == systemShell && systemShellIsBash()
}

var systemShellIsBash = sync.OnceValue(func() bool {
	target, _ := filepath.EvalSymlinks(systemShell) // A missing shell is reported when a run starts.
	return IsBash(target)
})

const (
	// OutputVariable is the environment variable with the path of a file that the agent reads after the run.
	OutputVariable = "YACRON2_OUTPUT"
	// FailedLinePrefix precedes a number and a newline in that file; see Shell.TellsLine.
	FailedLinePrefix = "\n" + failedLineKey
	failedLineKey    = "YACRON2_FAILED_LINE="

	// tellLine sets a trap that writes the number of the failed line to the file in OutputVariable. The trap writes only if
	// the main shell is about to exit, and not for a line of a sourced file. It uses a function, because LINENO is not
	// available if bash stands in for /bin/sh. It then removes itself, so that a failure in a trap for EXIT does not replace
	// the number.
	tellLine = `yacron2_tell() { [[ $- = *e* && $BASH_SUBSHELL = 0 && ${BASH_SOURCE[1]-$BASH_SOURCE} = "$BASH_SOURCE" ]] && ` +
		`builtin printf '\n` + failedLineKey + `%d\n' "$BASH_LINENO" >>"${` + OutputVariable + `-}"; }; ` +
		`trap '{ yacron2_tell && trap - ERR; } 2>/dev/null' ERR; `
)

// unsetBashVariables makes the special variables of bash behave like ordinary variables, as they do in dash. A variable
// loses its special meaning, even if it is read-only, if bash inherits it from the environment and then unsets it.
func unsetBashVariables(env []string) (command string, fullEnv []string) {
	command = "unset"
	for name := range strings.FieldsSeq(bashVariables) {
		if !slices.ContainsFunc(env, func(pair string) bool { return strings.HasPrefix(pair, name+"=") }) {
			env, command = append(slices.Clip(env), name+"="), command+" "+name
		}
	}
	return command + "; ", env
}

// These texts make bash behave like dash. The functions end in "|| return", so that a failure counts for the line of the call.
const (
	bashVariables = "BASH BASHPID BASH_VERSION DIRSTACK EPOCHREALTIME EPOCHSECONDS EUID FUNCNAME GROUPS HISTCMD HOSTTYPE " +
		"LINENO MACHTYPE OSTYPE RANDOM SECONDS SRANDOM UID"

	// untraced keeps the rest of a function out of the output of set -x.
	untraced = `{ local - && set +x; } 2>/dev/null; `

	// The echo of dash has only the option -n, and expands backslashes as printf %b does. Bash knows more escape sequences, so
	// a text that contains one of them is printed by dash. The text is passed through a pipe, because it may be too long for
	// an argument.
	dashEcho = `echo() { ` + untraced + `local IFS=' ' format='%b\n'; [ "${1-}" != -n ] || { format=%b; shift; }; case $* in *\\[xuUE]*) ` +
		`builtin printf %s. "$*" | /bin/sh -c 'text=$(/bin/cat); printf "$0" "${text%.}"' "$format";; *) builtin printf "$format" "$*";; esac || return; }; `

	// dashPrintf calls the printf of dash for the formats that the two shells treat differently.
	dashPrintf = `printf() { ` + untraced + `case ${1-} in *\\[xuUE\"\'?]* | *%b*) /bin/sh -c 'printf "$@"' "$0" "$@";; *) builtin printf "$@";; esac || return; }; `
)
