package scheduler

import (
	"os"
	"os/user"
	"runtime"
	"strconv"
)

// serviceNames are systemd's variables for the agent. With them a job could send notifications as the
// agent or take over its sockets.
var serviceNames = []string{"NOTIFY_SOCKET", "WATCHDOG_PID", "WATCHDOG_USEC", "LISTEN_PID", "LISTEN_FDS", "LISTEN_FDNAMES", "LISTEN_PIDFDID"}

// completeAccount sets HOME, LOGNAME and SHELL where the agent was started without them,
// as systemd starts services without a user: $HOME/bin/x would be /bin/x.
func (e *environment) completeAccount() {
	if runtime.GOOS == "windows" {
		return
	}
	missing := func(name string) bool { _, ok := e.index[name]; return !ok }
	if missing("SHELL") {
		e.set("SHELL", "/bin/sh")
	}
	if !missing("HOME") && !missing("LOGNAME") {
		return
	}
	account, err := user.LookupId(strconv.Itoa(os.Geteuid()))
	if err != nil {
		return // a container may run as a number without an account
	}
	if missing("HOME") {
		e.set("HOME", account.HomeDir)
	}
	if missing("LOGNAME") {
		e.set("LOGNAME", account.Username)
	}
}
