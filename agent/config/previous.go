package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// This file contains what only version 0.11 needs. The next release can delete it.

// ErrOlderMember means that a member could not load some files, because it runs version 0.11.
var ErrOlderMember = errors.New("these files cannot be applied until all members are upgraded")

// CheckOlderMembers returns an ErrOlderMember if some members run version 0.11, and the files have a setting which that
// version cannot load.
func CheckOlderMembers(members []string, files *Bundle) error {
	const listed = 10
	if len(members) == 0 {
		return nil
	}
	setting := files.newSetting()
	if setting == "" {
		return nil
	}
	names := strings.Join(members[:min(len(members), listed)], ", ")
	if len(members) > listed {
		names += ", …"
	}
	return fmt.Errorf("%w: version 0.11 cannot load %s, and runs on %s", ErrOlderMember, setting, names)
}

// newSetting returns the name and the position of a setting that version 0.11 cannot load, or "" if the files have none.
func (b *Bundle) newSetting() string {
	l := newPortableLoader(Sources{})
	l.files.bundle(b)
	for _, path := range slices.Sorted(maps.Keys(l.files.files)) {
		f := l.files.files[path]
		if f == nil {
			continue
		}
		if setting := newSettingIn(f.defaults); setting != "" {
			return setting
		}
		for _, job := range f.jobs {
			if setting := newSettingIn(job.own); setting != "" {
				return setting
			}
		}
	}
	return ""
}

// newSettingIn is newSetting for the keys of one job, or of the defaults of one file. keys may be nil.
func newSettingIn(keys *node) string {
	for _, e := range keys.members() {
		switch {
		case e.key == "script", e.key == "files":
			return spell(e.value, e.key) + " (" + fileLine(e.pos) + ")"
		case e.key == "workingDay" && keys.str(e.key) == "none":
			return assignment(e.value, e.key, "none") + " (" + fileLine(e.pos) + ")"
		}
	}
	return ""
}
