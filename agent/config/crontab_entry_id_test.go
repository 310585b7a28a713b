package config

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/history"
)

func TestEditedCommandsAreRecognised(t *testing.T) {
	for name, c := range map[string]struct {
		before, after       string
		sameShape, sameKind bool
	}{
		"a timestamp": {
			"/bin/bash -l -c 'cd /srv/releases/20270104090000 && rake mail'",
			"/bin/bash -l -c 'cd /srv/releases/20270105120000 && rake mail'", true, true,
		},
		"a commit":                  {"/srv/app-3fa91c0de/bin/report", "/srv/app-b7e2a41ff/bin/report", true, true},
		"a version":                 {"java -jar lib/tool-1.9.2.jar", "java -jar lib/tool-1.10.0.jar", true, true},
		"a path in a value":         {"env ROOT=/srv/41 report", "env ROOT=/srv/42 report", true, true},
		"a different task":          {"cd /srv/1 && rake mail", "cd /srv/2 && rake billing", false, true},
		"a numeric argument":        {"/srv/export --customer 17", "/srv/export --customer 18", false, true},
		"a different script":        {"/srv/backup2026.sh", "/srv/restore2026.sh", false, false},
		"programs below ~":          {"~/bin/backup", "~/bin/report", false, false},
		"programs below a variable": {"${HOME}/bin/backup", "${HOME}/bin/report", false, false},
		"arguments below ~":         {"~/bin/backup", "~/bin/backup -v", false, true},
		"unknown programs":          {"$BACKUP --all", "$REPORT --all", false, false},
	} {
		t.Run(name, func(t *testing.T) {
			var before, after history.CrontabEntry
			describeCommand(&before, c.before, "crontab", "root", "@daily")
			describeCommand(&after, c.after, "crontab", "root", "@daily")
			assert.Equal(t, c.sameShape, before.Shape == after.Shape, "whether only numbers in paths differ")
			assert.Equal(t, c.sameKind, before.Kind == after.Kind, "whether the program is the same")
		})
	}
}
