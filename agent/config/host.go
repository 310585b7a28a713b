package config

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/run/cgroup"
)

// Host abstracts the machine on which a configuration is loaded.
type Host interface {
	Hostname() (string, error)
	// Root reports whether runs can be given another user.
	Root() bool
	// IsSelf reports whether the agent itself runs as this user.
	IsSelf(uid uint32) bool
	LookupUser(nameOrID string, scope LookupScope) (Account, error)
	LookupGroup(name string, scope LookupScope) (gid uint32, err error)
	// Executable reports whether a program of this name is in PATH.
	Executable(name string) bool
	// Debian reports whether the machine runs Debian or a descendant, whose cron differs
	// from cronie.
	Debian() bool
	// ReadFile and Glob access the files of the system itself, such as /etc/shadow.
	ReadFile(path string) ([]byte, error)
	Glob(pattern string) []string
	// CronRuns reports whether a cron daemon runs on the machine.
	CronRuns() bool
	// HasSendmail reports whether the machine has a sendmail program.
	HasSendmail() bool
	// KnowsZone reports whether the machine's own zone files have a zone; true if
	// it has none at all.
	KnowsZone(name string) bool
	// LocalZone returns the IANA name of the machine's time zone.
	LocalZone() (string, error)
	// CheckLimits returns why runs cannot have these limits, or nil.
	CheckLimits(limits cgroup.Limits) error
	// Now returns the current time, which is used to detect schedules without future firings.
	Now() time.Time
}

// hostCache is a Host with the results of the lookups that many jobs share.
type hostCache struct {
	Host
	now        time.Time // when the load began
	localName  func() (string, error)
	zones      memo[string, *time.Location]
	knownZones memo[string, bool]
	zoneHints  memo[string, string]
	localUsers memo[string, Account] // from the local files only

	lookups
	last       lookups // of the previous load
	unanswered int     // the number of lookups that have failed with ErrNoAnswer
}

func newHostCache(host Host) *hostCache {
	return &hostCache{Host: host, now: host.Now(), localName: sync.OnceValues(host.LocalZone)}
}

// Account holds the IDs, groups, home and shell of a user.
type Account = jobspec.RunAs

// LookupScope says where a Host searches for an account or a group.
type LookupScope int

// The values of LookupScope.
const (
	AllNameServices LookupScope = iota
	LocalFilesOnly              // a name that is not in these files gives ErrNoAnswer
)

// System is the Host for the local machine.
type System struct{}

// Hostname returns the host name that the kernel knows.
func (System) Hostname() (string, error) { return os.Hostname() }

// Root reports whether the process has effective user id 0.
func (System) Root() bool { return os.Geteuid() == 0 }

// IsSelf compares with the effective user id.
func (System) IsSelf(uid uint32) bool { return int64(uid) == int64(os.Geteuid()) }

// Executable looks a program up in PATH.
func (System) Executable(name string) bool {
	_, err := exec.LookPath(name)
	return err == nil
}

// Debian looks for the file that names the release.
func (System) Debian() bool {
	_, err := os.Stat("/etc/debian_version")
	return err == nil
}

// ReadFile reads a regular file of at most MaxFileSize bytes.
func (System) ReadFile(path string) ([]byte, error) { return readFile(path) }

// Glob returns the sorted paths that match a pattern, without hidden files.
func (System) Glob(pattern string) []string {
	paths, _ := filepath.Glob(pattern) // an invalid pattern matches nothing
	return slices.DeleteFunc(paths, func(path string) bool { return filepath.Base(path)[0] == '.' })
}

// CronRuns checks the PID file of Debian's cron and cronie, and the one of macOS and FreeBSD.
func (System) CronRuns() bool {
	if runtime.GOOS == "linux" {
		return cronRuns("/run/crond.pid", programFromProc)
	}
	return cronRuns("/var/run/cron.pid", programFromPS)
}

func howToStopCron() string {
	switch runtime.GOOS {
	case "darwin":
		return "move the crontabs to a directory that cron does not read"
	case "freebsd":
		return "service cron stop && sysrc cron_enable=NO"
	}
	return "systemctl disable --now cron (or crond)"
}

func cronRuns(pidFile string, programOf func(pid int) string) bool {
	text, _ := os.ReadFile(pidFile) // absent if no daemon runs
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		return false
	}
	// The file outlives a killed daemon, and its number may belong to another process.
	return slices.Contains([]string{"cron", "crond"}, programOf(pid))
}

// programFromProc returns the name of the program that a process runs, or "" if the process does not exist.
func programFromProc(pid int) string {
	name, _ := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "comm"))
	return strings.TrimSpace(string(name))
}

// programFromPS is programFromProc for systems without /proc. On macOS, ps prints the whole path.
func programFromPS(pid int) string {
	path, err := outputFields(getentTimeout, "/", "/bin/ps", "-p", strconv.Itoa(pid), "-o", "comm=")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(path[len(path)-1])
}

// HasSendmail searches for the program.
func (System) HasSendmail() bool { return report.HasSendmail() }

// KnowsZone looks for a zone file.
func (System) KnowsZone(name string) bool {
	const dir = "/usr/share/zoneinfo"
	if _, err := os.Stat(filepath.Join(dir, "Europe")); err != nil {
		return true
	}
	_, err := os.Stat(filepath.Join(dir, filepath.FromSlash(name)))
	return err == nil
}

// CheckLimits inspects the cgroups of this process.
func (System) CheckLimits(limits cgroup.Limits) error { return run.CheckLimits(limits) }

// Now reads the clock.
func (System) Now() time.Time { return time.Now() }
