package config

import (
	"encoding/binary"
	"os"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// fixedZoneFile returns a zone file (RFC 8536) with one offset and no transitions.
func fixedZoneFile(hours uint32) string {
	data := append([]byte("TZif"), make([]byte, 32)...)
	data = binary.BigEndian.AppendUint32(data, 1) // types
	data = binary.BigEndian.AppendUint32(data, 1) // bytes of abbreviations
	data = binary.BigEndian.AppendUint32(data, hours*3600)
	return string(append(data, 0, 0, 0))
}

func TestCopiedLocaltimeIsNoted(t *testing.T) {
	const jobs = "defaults: {utc: false}\njobs: [{name: a, command: x, schedule: '@daily'}, {name: b, command: x, schedule: '@daily'}]"
	for name, c := range map[string]struct {
		named, tz   string
		copiedHours uint32
		notes       int
	}{
		"another zone":         {"Etc/UTC", "", 9, 1},
		"the same zone":        {"Asia/Tokyo", "", 9, 0},
		"equal only in summer": {"Europe/Berlin", "", 2, 1},
		"TZ decides":           {"Etc/UTC", "Etc/UTC", 9, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("TZ", c.tz)
			if c.tz == "" {
				testutil.Must(t, os.Unsetenv("TZ"))
			}
			host := testHost{zone: c.named, files: map[string]string{localtimeFile: fixedZoneFile(c.copiedHours)}}
			cfg, diags := loadFiles(t, host, yamlFile(jobs))
			if len(diags) != c.notes || len(diags.Notes()) != c.notes {
				t.Fatalf("want %d notes: %v", c.notes, diags)
			}
			if got := cfg.Jobs[0].Timezone; got != c.named {
				t.Errorf("the schedule has moved to %s", got)
			}

			host.root = true
			dir := directoryWith(t, map[string]string{"crontab": "MAILTO=''\n0 3 * * * alice x\n", "cron.d/a": "", "users/alice": ""})
			if _, diags := loadMachine(t, dir, host, ""); len(diags.Notes()) != c.notes {
				t.Errorf("want %d notes for a crontab: %v", c.notes, diags)
			}
		})
	}
}
