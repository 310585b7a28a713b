package config

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/testutil"
)

// caseFiles returns the named case from the directory cases, and from the directory in YACRON2_VECTORS if it
// exists there.
func caseFiles(cases, name string) []string {
	files := []string{filepath.Join(cases, name)}
	if dir := os.Getenv("YACRON2_VECTORS"); dir != "" {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			files = append(files, filepath.Join(dir, name))
		}
	}
	return files
}

// TestVectorFiles checks the diagnostics of the case files. Each line has severity, line, column and a
// part of the message or hint.
func TestVectorFiles(t *testing.T) {
	cases := testutil.CopyDir(t, filepath.Join(testdata, "cases"))
	for name, want := range map[string][]string{
		// Schedules that are not YAML.
		"CONF-01-a.yaml": {"error 4:15 put it in quotes, e.g. \"* * * * *\""},
		"CONF-01-b.yaml": {"error 4:15 put it in quotes"},
		"CONF-01-c.yaml": {"error 5:16 remove the quotes inside the value: write \"0 4 * * *\""},
		"CONF-01-d.yaml": {"error 3:1 indent with spaces"},
		// The same key twice.
		"CONF-02-a.yaml": {`error 9:1 the key "jobs" is already defined at line 1`},
		"CONF-02-b.yaml": {`error 5:5 the key "command" is already defined at line 3`},
		"CONF-02-c.hcl":  {`error 5:5 first defined at CONF-02-c.hcl:1`},
		"CONF-02-d.yaml": {},
		// Crontabs as they are.
		"CONF-05.crontab": {"error 4:15 unescaped % in a command", "error 6:22 write \\% for a literal %"},
		"CONF-06.crontab": {`warning 4:14 there is no user "root"`, `warning 5:14 "root"`,
			"note 6:1 crontab schedules use UTC", `warning 6:14 "www-data"`},
		"CONF-07.crontab": {},
		"CRON-03.crontab": {"note 2:1 both day fields are restricted: the job runs when either field matches", "note 2:1 CRON_TZ=Europe/Berlin above"},
		// Reloads.
		"CONF-09-1-good.yaml":   {},
		"CONF-09-2-broken.yaml": {`error 2:71 minute "61"`},
		"CONF-09-3-fixed.yaml":  {},
		"CONF-10-1.yaml":        {},
		"CONF-10-2.yaml":        {},
		// The same name twice.
		"CONF-12.d": {"error 2:12 first defined at CONF-12.d/10-web.yaml:2"},
		// Shell text in HCL.
		"CONF-13.hcl": {"error 8:28 write $${HOME}", "error 12:40 write %%{http_code}"},
		// Schedules.
		"CRON-06.yaml": {"warning 8:15 it never fires"},
		"CRON-07.yaml": {"error 6:15 minute is blank", `error 12:15 minute must be a single field, not "0 30"`},
		"CRON-10.yaml": {},
		"TZ-08.yaml":   {},
		"TZ-08-bad.yaml": {
			`error 5:15 unknown time zone "Europe/Madird"`,
		},
	} {
		for _, path := range caseFiles(cases, name) {
			t.Run(name, func(t *testing.T) {
				t.Chdir(filepath.Dir(path))
				sources := Sources{Files: []string{name}, Host: testHost{}}
				if strings.HasSuffix(name, ".d") {
					sources = Sources{Dirs: []string{name}, Host: testHost{}}
				}
				cfg, ds := Load(sources)
				if (cfg == nil) != ds.HasErrors() {
					t.Errorf("config is nil: %v", cfg == nil)
				}
				if len(ds) != len(want) {
					t.Fatalf("%d problems, want %d:\n%v", len(ds), len(want), ds)
				}
				for i, d := range ds {
					severity, rest, _ := strings.Cut(want[i], " ")
					place, text, _ := strings.Cut(rest, " ")
					assert.Equal(t, severity, string(d.Severity), "severity of %v", d)
					assert.Regexp(t, ":"+regexp.QuoteMeta(place)+"$", d.Position(), "position of %v", d)
					assert.Contains(t, d.Message+" ("+d.Hint+")", text, "text of diagnostic %d", i)
				}
			})
		}
	}
}
