package config

import (
	_ "embed"
	"strings"
	"sync"
	"time"
)

// zone is a time zone that was looked up once.
type zone struct {
	name string
	loc  *time.Location
	err  error
}

func (l *loader) zoneNamed(name string) zone {
	z, ok := l.zones[name]
	if !ok {
		z.name = name
		z.loc, z.err = loadZone(name)
		l.zones[name] = z
	}
	return z
}

// localZone resolves the machine's own zone to a name, once.
func (l *loader) localZone() zone {
	if l.local == nil {
		name, err := l.host.LocalZone()
		z := zone{err: err, loc: time.Local}
		if err == nil {
			z = l.zoneNamed(name)
		}
		l.local = &z
	}
	return *l.local
}

// zone sets a job's zone: its timezone, else UTC, else the local zone. The local zone is resolved to a
// name, so that nodes can compare it.
func (b *jobBuilder) zone() {
	j := b.job
	if n := b.all.get("timezone"); n != nil {
		if n.bad || n.kind != scalar {
			return
		}
		z := b.zoneNamed(n.text)
		if z.err != nil {
			b.fail(n.pos, "timezone", "unknown time zone "+quote(n.text), zoneHint(n.text))
			return
		}
		j.Timezone, j.Location = z.name, z.loc
		if !b.host.KnowsZone(z.name) {
			b.warn(n.pos, "timezone", "this machine's time zone database does not contain "+z.name+"; using the built-in copy",
				"install tzdata, so that other programs can use the zone")
		}
		return
	}
	if j.UTC {
		j.Timezone, j.Location = "UTC", time.UTC
		return
	}
	z := b.localZone()
	j.Timezone, j.Location = z.name, z.loc
	if z.err == nil {
		return
	}
	n := b.all.get("utc")
	const hint = "set it explicitly, such as timezone: Europe/Berlin"
	message := "cannot determine the name of the local time zone: " + z.err.Error()
	if b.electing {
		b.fail(n.pos, "utc", message+"; with leader election, all nodes must agree on firing times", hint)
		return
	}
	j.Timezone = ""
	b.warn(n.pos, "utc", message, hint)
}

// zoneHint proposes a zone for a misspelt name.
func zoneHint(name string) string {
	if m := zoneOffset().FindStringSubmatch(name); m != nil {
		// Etc/GMT names use POSIX signs, which are inverted.
		fixed := "Etc/GMT" + map[string]string{"+": "-", "-": "+"}[m[1]] + m[2]
		if _, err := loadZone(fixed); err == nil {
			return "write an IANA name like Europe/Berlin, or " + fixed + " for a fixed offset"
		}
	}
	return didYouMean(name, zoneNames(), "write an IANA name like Europe/Berlin")
}

// zoneOffset is a distance to UTC in whole hours.
var zoneOffset = lazyRegexp(`^(?i:UTC|GMT)?([+-])0?(1?[0-9])(?::?00)?$`)

// zonesText lists the names of the IANA time zone database, one a line.
//
//go:embed zones.txt
var zonesText string

// zoneNames returns the names of all time zones, for suggestions.
var zoneNames = sync.OnceValue(func() []string { return strings.Fields(zonesText) })
