package config

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
)

// A crontab without CRON_TZ gets one error, unless the zone makes no difference.
func TestCrontabNeedsZone(t *testing.T) {
	berlin := testHost{zone: "Europe/Berlin"}
	for _, test := range []struct {
		name   string
		host   testHost
		text   string
		errors int
	}{
		{"a fixed time", berlin, "15 3 * * * backup\n0 4 * * * again\n", 1},
		{"a nickname", berlin, "@daily backup\n", 1},
		{"a day", berlin, "* * 1 * * often\n", 1},
		{"each hour", berlin, "*/5 * * * * poll\n@hourly poll\n@reboot start\n*/30 * * * * * * poll\n", 0},
		{"only TZ", berlin, "TZ=Europe/Berlin\n15 3 * * * backup\n", 1},
		{"UTC on purpose", berlin, "CRON_TZ=UTC\n15 3 * * * backup\n", 0},
		{"a zone with the times of UTC", testHost{zone: "Atlantic/Reykjavik"}, "15 3 * * * backup\n", 0},
		{"a zone", berlin, "CRON_TZ=Europe/Berlin\n15 3 * * * backup\n", 0},
		{"a zone below", berlin, "15 3 * * * backup\nCRON_TZ=Europe/Berlin\n", 1},
		{"a machine in UTC", testHost{zone: "Etc/UTC"}, "15 3 * * * backup\n", 0},
		{"a machine whose zone has no name", testHost{zoneErr: errors.New("no name")}, "15 3 * * * backup\n", 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := directoryWith(t, map[string]string{"a.crontab": test.text})
			_, diags := Load(Sources{Dirs: []string{dir}, Host: test.host, RefuseAmbiguous: true})
			assert.Len(t, diags.Errors(), test.errors, "errors")
			for _, d := range diags.Errors() {
				assert.Regexp(t, "CRON_TZ=UTC .* CRON_TZ=Europe/Berlin", d.Hint, "hint")
			}
		})
	}
}
