package config

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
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
		"unquoted-star.yaml":   {"error 4:15 put it in quotes, e.g. \"* * * * *\""},
		"unquoted-step.yaml":   {"error 4:15 put it in quotes"},
		"quoted-twice.yaml":    {"error 5:16 remove the quotes inside the value: write \"0 4 * * *\""},
		"tab-indentation.yaml": {"error 3:1 indent with spaces"},
		// The same key twice.
		"duplicate-section.yaml":  {`error 9:1 the key "jobs" is already defined at line 1`},
		"duplicate-key.yaml":      {`error 5:5 the key "command" is already defined at line 3`},
		"duplicate-job.hcl":       {`error 5:5 first defined at duplicate-job.hcl:1`},
		"merge-key-override.yaml": {},
		// Crontabs as they are.
		"percent.crontab": {"error 4:15 unescaped % in a command", "error 6:22 write \\% for a literal %"},
		"user-column.crontab": {`warning 4:14 there is no user "root"`, `warning 5:14 "root"`,
			"warning 6:1 this crontab uses UTC", `warning 6:14 "www-data"`},
		"variables.crontab":       {},
		"both-day-fields.crontab": {"note 2:1 both day fields are restricted: the job runs when either field matches", "warning 2:1 add CRON_TZ=Europe/Berlin"},
		// Reloads.
		"reload-1-good.yaml":       {},
		"reload-2-broken.yaml":     {`error 2:71 minute "61"`},
		"reload-3-fixed.yaml":      {},
		"running-job-present.yaml": {},
		"running-job-removed.yaml": {},
		// The same name twice.
		"duplicate-name.d": {"error 2:12 first defined at duplicate-name.d/10-web.yaml:2"},
		// Shell text in HCL.
		"shell-text.hcl": {"error 8:28 write $${HOME}", "error 12:40 write %%{http_code}"},
		// Schedules.
		"never-fires.yaml":          {"warning 8:15 it never fires"},
		"blank-schedule-field.yaml": {"error 6:15 minute is blank", `error 12:15 minute must be a single field, not "0 30"`},
		"no-run-at-start.yaml":      {},
		"zones-without-files.yaml":  {},
		"zone-misspelled.yaml": {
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
