package run

import (
	"cmp"
	"os"
	"path/filepath"
	"runtime"
	"strings"
)

const systemShell = "/bin/sh"

// ShellArgv returns the arguments that run a command line in a shell. If shell is empty, the system's shell is used.
func ShellArgv(shell, line string) []string {
	if runtime.GOOS != "windows" {
		return []string{cmp.Or(shell, systemShell), "-c", line}
	}
	if UsesCmd(shell) { // With -c, cmd.exe would succeed without running the command.
		return []string{cmp.Or(shell, os.Getenv("ComSpec"), "cmd.exe"), "/c", line}
	}
	return []string{shell, "-c", line}
}

// UsesCmd reports whether a shell setting selects cmd.exe on this system.
func UsesCmd(shell string) bool { return isCmd(shell) || shell == "" && runtime.GOOS == "windows" }

// isCmd reports whether a program is cmd.exe, the shell of Windows.
func isCmd(program string) bool {
	return strings.TrimSuffix(strings.ToLower(filepath.Base(program)), ".exe") == "cmd"
}
