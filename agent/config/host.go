package config

import (
	"errors"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
	// Zones work in an image without zone files.
	_ "time/tzdata"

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
	LookupUser(name string) (*user.User, error)
	LookupUserID(id string) (*user.User, error)
	LookupGroup(name string) (*user.Group, error)
	// GroupIDs lists the groups of a user.
	GroupIDs(u *user.User) ([]string, error)
	// LoginShell returns the shell of an account, or "".
	LoginShell(login string) string
	// Executable reports whether a program of this name is in PATH.
	Executable(name string) bool
	// Debian reports whether the machine runs Debian or a descendant, whose cron differs
	// from cronie.
	Debian() bool
	// CronRuns reports whether a cron daemon runs on the machine.
	CronRuns() bool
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

// System is the Host for the local machine.
type System struct{}

var _ Host = System{}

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

// CronRuns checks the PID file of Debian's cron and cronie.
func (System) CronRuns() bool { return cronRuns("/run/crond.pid") }

func cronRuns(pidFile string) bool {
	text, err := os.ReadFile(pidFile)
	if err != nil {
		return false
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		return false
	}
	// The file outlives a killed daemon, and its number may belong to another process.
	name, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "comm"))
	return err == nil && slices.Contains([]string{"cron", "crond"}, strings.TrimSpace(string(name)))
}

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

// LocalZone finds the name of the local zone as the C library would find the zone
// itself: the variable TZ, the link /etc/localtime, and for a system that has a copy
// there instead of a link the name in /etc/timezone. No setting at all means UTC.
func (System) LocalZone() (string, error) {
	if tz, ok := os.LookupEnv("TZ"); ok {
		tz = strings.TrimPrefix(tz, ":")
		if tz == "" {
			return "UTC", nil
		}
		name := afterZoneinfo(tz)
		if _, err := loadZone(name); err != nil {
			return "", errors.New("the variable TZ is set to " + quote(tz) + ", which is not a time zone name")
		}
		return name, nil
	}
	return zoneOf("/etc/localtime", "/etc/timezone")
}

// zoneOf finds the zone name behind a localtime link, else in a timezone file.
func zoneOf(localtime, timezone string) (string, error) {
	var names []string
	for _, target := range []func(string) (string, error){filepath.EvalSymlinks, os.Readlink} {
		if path, err := target(localtime); err == nil && strings.Contains(path, "/zoneinfo/") {
			names = append(names, afterZoneinfo(path))
		}
	}
	if b, err := os.ReadFile(timezone); err == nil {
		names = append(names, strings.TrimSpace(string(b)))
	}
	for _, name := range names {
		if _, err := loadZone(name); err == nil {
			return name, nil
		}
	}
	if _, err := os.Lstat(localtime); errors.Is(err, os.ErrNotExist) {
		return "UTC", nil
	}
	return "", errors.New(localtime + " is not a link to a zone file, and " + timezone + " contains no time zone name")
}

// afterZoneinfo cuts the folder of the zone database off a path.
func afterZoneinfo(path string) string {
	if i := strings.LastIndex(path, "/zoneinfo/"); i >= 0 {
		path = path[i+len("/zoneinfo/"):]
		path = strings.TrimPrefix(strings.TrimPrefix(path, "posix/"), "right/")
	}
	return path
}

// loadZone loads a zone by its IANA name. It rejects paths and Local.
func loadZone(name string) (*time.Location, error) {
	if name == "" || name == "Local" || strings.HasPrefix(name, "/") || strings.Contains(name, "..") || strings.Contains(name, "\\") {
		return nil, errors.New("invalid time zone name")
	}
	return time.LoadLocation(name)
}
