package config

import (
	_ "embed"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"
	_ "time/tzdata" // zones work in an image without zone files

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
)

func (h *hostCache) zone(name string) (*time.Location, error) { return h.zones.get(name, loadZone) }

// localZone loads the machine's zone by name.
func (h *hostCache) localZone() (*time.Location, error) {
	name, err := h.localName()
	if err != nil {
		return nil, err
	}
	return h.zone(name)
}

// zoneOtherThanUTC returns the name of the machine's zone. It returns "" if that zone has no name or the times of UTC.
func (h *hostCache) zoneOtherThanUTC() string {
	loc, err := h.localZone()
	if err != nil || agreeForAYear(loc, time.UTC, h.now) {
		return ""
	}
	return loc.String()
}

// zone sets a job's zone: its timezone, else UTC, else the local zone. The local zone is resolved to a
// name, so that nodes can compare it.
func (b *jobBuilder) zone() {
	j := b.job
	if n := b.all.Get("timezone"); n != nil {
		if n.Bad || n.Kind != tree.Scalar {
			return
		}
		loc, err := b.host.zone(n.Text)
		if err != nil {
			b.Fail(n.Pos, "timezone", "unknown time zone "+diag.Quote(n.Text), b.host.zoneHint(n.Text))
			return
		}
		j.Timezone, j.Location = n.Text, loc
		if known, _ := b.host.knownZones.get(n.Text, func(name string) (bool, error) { return b.host.KnowsZone(name), nil }); !known {
			b.Warn(n.Pos, "timezone", "this machine's time zone database does not contain "+n.Text+"; using the built-in copy",
				"install tzdata, so that other programs can use the zone")
		}
		return
	}
	if j.UTC {
		j.Timezone, j.Location = "UTC", time.UTC
		return
	}
	loc, err := b.host.localZone()
	if err == nil {
		j.Timezone, j.Location = loc.String(), loc
		b.checkLocalZone(loc)
		return
	}
	if errors.Is(err, errWindowsZone) {
		b.useWindowsZone()
		return
	}
	j.Location = time.Local
	n := b.all.Get("utc")
	const hint = "set it explicitly, such as timezone: Europe/Berlin"
	message := "cannot determine the name of the local time zone: " + err.Error()
	if c := b.cfg.Cluster; c != nil && c.ElectLeader {
		b.Fail(n.Pos, "utc", message+"; with leader election, all nodes must agree on firing times", hint)
		return
	}
	b.Warn(n.Pos, "utc", message, hint)
}

// localtimeFile has the zone that other programs use, unless the variable TZ is set.
const localtimeFile = "/etc/localtime"

// checkLocalZone notes once if localtimeFile has other times than the zone that the machine names. That happens when
// a zone file is copied there. A copy has no name that nodes could compare, so schedules do not follow it.
func (b *jobBuilder) checkLocalZone(named *time.Location) {
	_, overridden := os.LookupEnv("TZ")
	if overridden || b.checkedZone || b.disk.portable {
		return
	}
	b.checkedZone = true
	data, err := b.host.ReadFile(localtimeFile)
	if err != nil {
		return
	}
	copied, err := time.LoadLocationFromTZData("", data)
	if err != nil || agreeForAYear(named, copied, b.host.now) {
		return
	}
	b.Note(tree.InFile(localtimeFile), "", "all schedules in this machine's time zone use "+named.String()+", but this file contains a different zone",
		"write the name of that zone into /etc/timezone, or make "+localtimeFile+" a link to its file in /usr/share/zoneinfo; then reload")
}

// agreeForAYear reports whether two zones have the same offset on each day of the year that begins at an instant.
func agreeForAYear(a, b *time.Location, from time.Time) bool {
	for day := range 366 {
		at := from.AddDate(0, 0, day)
		_, offsetA := at.In(a).Zone()
		_, offsetB := at.In(b).Zone()
		if offsetA != offsetB {
			return false
		}
	}
	return true
}

// zoneHint proposes a zone for a misspelt name.
func (h *hostCache) zoneHint(name string) string {
	if m := zoneOffset().FindStringSubmatch(name); m != nil {
		// Etc/GMT names use POSIX signs, which are inverted.
		fixed := "Etc/GMT" + map[string]string{"+": "-", "-": "+"}[m[1]] + m[2]
		if _, err := loadZone(fixed); err == nil {
			return "write an IANA name like Europe/Berlin, or " + fixed + " for a fixed offset"
		}
	}
	hint := "write an IANA name like Europe/Berlin"
	if len(h.zoneHints) < diag.MaxDiagnostics {
		hint, _ = h.zoneHints.get(name, func(string) (string, error) { return diag.DidYouMean(name, strings.Fields(zonesText), hint), nil })
	}
	return hint
}

// zoneOffset is a distance to UTC in whole hours.
var zoneOffset = lazyregexp.New(`^(?i:UTC|GMT)?([+-])0?(1?[0-9])(?::?00)?$`)

// zonesText lists the names of the IANA time zone database, one a line.
//
//go:embed zones.txt
var zonesText string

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
			return "", errors.New("the variable TZ is set to " + diag.Quote(tz) + ", which is not a time zone name")
		}
		return name, nil
	}
	if runtime.GOOS == "windows" {
		return "", errWindowsZone
	}
	return zoneOf(localtimeFile, "/etc/timezone")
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
	if _, zone, found := strings.CutLast(path, "/zoneinfo/"); found {
		return strings.TrimPrefix(strings.TrimPrefix(zone, "posix/"), "right/")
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
