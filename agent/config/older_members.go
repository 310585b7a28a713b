package config

import (
	"errors"
	"fmt"
	"strings"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/version"
)

// ErrOlderMember means that a member could not load some files, because it runs the previous release.
var ErrOlderMember = errors.New("these files cannot be applied until all members are upgraded")

// CheckOlderMembers returns an ErrOlderMember if some members run the previous release, and the files use a key or a form
// that has appeared in this one.
func CheckOlderMembers(members []string, files *Bundle) error {
	const listed = 10
	if len(members) == 0 {
		return nil
	}
	setting := files.firstSettingAfter(version.Oldest)
	if setting == "" {
		return nil
	}
	names := strings.Join(members[:min(len(members), listed)], ", ")
	if len(members) > listed {
		names += ", …"
	}
	return fmt.Errorf("%w: version %s cannot load %s, and runs on %s", ErrOlderMember, version.Oldest, setting, names)
}

// firstSettingAfter returns the name and the position of a setting that a release cannot load, or "" if the files have none.
func (b *Bundle) firstSettingAfter(release string) string {
	l := newPortableLoader(Sources{})
	l.olderRelease = release
	l.files.bundle(b)
	return l.newSetting
}

// noteSetting records that a file uses a key or a form which has appeared in the release since. since may be "".
func (c *collector) noteSetting(name string, at tree.Pos, since string) {
	if c.newSetting == "" && version.Before(c.olderRelease, since) {
		c.newSetting = name + " (" + fileLine(at) + ")"
	}
}
