package config

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// Each crontab gets one note that its schedules use UTC, unless that makes no difference.
func TestCrontabZoneNote(t *testing.T) {
	berlin := testHost{zone: "Europe/Berlin"}
	for _, test := range []struct {
		name  string
		host  testHost
		text  string
		notes int
	}{
		{"a fixed time", berlin, "15 3 * * * backup\n0 4 * * * again\n", 1},
		{"a nickname", berlin, "@daily backup\n", 1},
		{"a day", berlin, "* * 1 * * often\n", 1},
		{"each hour", berlin, "*/5 * * * * poll\n@hourly poll\n@reboot start\n", 0},
		{"a zone", berlin, "CRON_TZ=Europe/Berlin\n15 3 * * * backup\n", 0},
		{"a zone below", berlin, "15 3 * * * backup\nCRON_TZ=Europe/Berlin\n", 1},
		{"a machine in UTC", testHost{zone: "Etc/UTC"}, "15 3 * * * backup\n", 0},
		{"a machine whose zone has no name", testHost{zoneErr: errors.New("no name")}, "15 3 * * * backup\n", 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := directoryWith(t, map[string]string{"a.crontab": test.text})
			cfg, diags := Load(Sources{Dirs: []string{dir}, Host: test.host})
			requireLoaded(t, cfg, diags)
			notes := 0
			for _, d := range diags {
				if strings.Contains(d.Message, "crontab schedules use UTC") {
					notes++
					assert.Equal(t, Note, d.Severity, "severity")
					assert.Contains(t, d.Hint, "CRON_TZ=Europe/Berlin", "hint")
				}
			}
			if notes != test.notes {
				t.Errorf("%d notes: %v", notes, diags)
			}
		})
	}
}
