package run

import (
	"os"
	"slices"
	"strconv"
	"strings"
)

// serviceNames are variables for the agent alone.
var serviceNames = []string{
	// With these, a job could send notifications as the agent or take over its sockets.
	"NOTIFY_SOCKET", "WATCHDOG_PID", "WATCHDOG_USEC", "LISTEN_PID", "LISTEN_FDS", "LISTEN_FDNAMES", "LISTEN_PIDFDID",
	"YACRON2_RESTART_SIGNAL",
	// With these, a program would format its output for the journal.
	"INVOCATION_ID", "JOURNAL_STREAM",
}

// directoryNames are the variables in which systemd names the directories of a service. With these, a job would keep
// its files in the agent's directories. Without systemd, applications use the same names for their own directories.
var directoryNames = []string{
	"RUNTIME_DIRECTORY", "STATE_DIRECTORY", "CACHE_DIRECTORY", "LOGS_DIRECTORY", "CONFIGURATION_DIRECTORY",
}

// ServiceVariables returns the sorted names of the variables in environ that a service manager has set for this
// process. Jobs do not inherit these variables.
func ServiceVariables(environ []string) []string {
	values := make(map[string]string, len(environ))
	for _, pair := range environ {
		name, value, _ := strings.Cut(pair, "=")
		values[name] = value
	}
	names := slices.Clone(serviceNames)
	if isSystemdService(values, os.Getpid(), os.Getppid()) {
		names = append(names, directoryNames...)
	}
	slices.Sort(names)
	return slices.DeleteFunc(names, func(name string) bool {
		_, isSet := values[name]
		return !isSet
	})
}

// isSystemdService reports whether systemd itself has started a process. INVOCATION_ID alone does not prove that,
// because all descendants of a service inherit the variable, such as the commands in a terminal or a CI job.
func isSystemdService(env map[string]string, pid, parent int) bool {
	if started := env["SYSTEMD_EXEC_PID"]; started != "" { // since systemd 248
		return started == strconv.Itoa(pid)
	}
	parentIsManager := parent == 1 || env["MANAGERPID"] == strconv.Itoa(parent)
	return env["INVOCATION_ID"] != "" && parentIsManager
}
