package api

import "strconv"

// signalNames are those of signals that end processes, with the numbers that they have on
// Linux (and, apart from SIGBUS, SIGUSR1 and SIGUSR2, elsewhere).
var signalNames = map[int]string{
	1: "SIGHUP", 2: "SIGINT", 3: "SIGQUIT", 4: "SIGILL", 5: "SIGTRAP", 6: "SIGABRT", 7: "SIGBUS", 8: "SIGFPE",
	9: "SIGKILL", 10: "SIGUSR1", 11: "SIGSEGV", 12: "SIGUSR2", 13: "SIGPIPE", 14: "SIGALRM", 15: "SIGTERM",
	24: "SIGXCPU", 25: "SIGXFSZ", 31: "SIGSYS",
}

// ExitText formats an exit code: the name of the signal that ended the process, or else the number.
func ExitText(code int) string {
	if name := signalNames[-code]; name != "" {
		return name
	}
	return strconv.Itoa(code)
}
