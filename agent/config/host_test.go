package config

import (
	"io/fs"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/run/cgroup"
)

// testHost is a machine with one user, one group and a known name.
type testHost struct {
	root     bool
	debian   bool
	cron     bool // a cron daemon is running
	self     uint32
	zone     string
	zoneErr  error
	hostname string
	sendmail bool
	files    map[string]string // of the system, by path
}

func (h testHost) Hostname() (string, error) {
	if h.hostname == "" {
		return "node-a", nil
	}
	return h.hostname, nil
}

func (h testHost) Root() bool { return h.root }

func (h testHost) LookupUser(key string, _ LookupScope) (Account, error) {
	if key == "alice" || key == "1001" {
		return Account{UID: new(uint32(1001)), GID: new(uint32(1002)), Groups: []uint32{1002, 27}, Login: "alice", Home: "/home/alice"}, nil
	}
	if key == "root" && h.files != nil {
		return Account{UID: new(uint32(0)), GID: new(uint32(0)), Login: "root", Home: "/root"}, nil
	}
	return Account{}, errNoEntry
}

func (h testHost) LookupGroup(name string, _ LookupScope) (uint32, error) {
	if name == "staff" {
		return 50, nil
	}
	return 0, errNoEntry
}

func (h testHost) IsSelf(uid uint32) bool { return h.self != 0 && uid == h.self }

func (h testHost) Executable(name string) bool { return name == "sync" || name == "echo" }

func (h testHost) CheckLimits(cgroup.Limits) error { return nil }

func (h testHost) Debian() bool { return h.debian }

func (h testHost) ReadFile(path string) ([]byte, error) {
	if text, ok := h.files[path]; ok {
		return []byte(text), nil
	}
	return nil, fs.ErrNotExist
}

func (h testHost) Glob(pattern string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(h.files)), func(name string) bool { ok, _ := path.Match(pattern, name); return !ok })
}

func (h testHost) CronRuns() bool { return h.cron }

func (h testHost) HasSendmail() bool { return h.sendmail }

func (h testHost) KnowsZone(name string) bool { return name != "US/Eastern" }

func (h testHost) Now() time.Time { return time.Date(2026, 5, 1, 0, 0, 0, 0, time.UTC) }

func (h testHost) LocalZone() (string, error) {
	if h.zone == "" && h.zoneErr == nil {
		return "Europe/Berlin", nil
	}
	return h.zone, h.zoneErr
}
