package config

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/lists"
)

func scheduled(schedule string) string { return oneJob("name: a, command: x, schedule: " + schedule) }

func TestAmbiguousJobs(t *testing.T) {
	for _, c := range []struct {
		file, text string
		readings   []string // parts of the hint
		same       string   // the file with the reading that keeps the job as it is
	}{
		{"a.yaml", scheduled("'0 0 3 * * *'"), []string{`"0 0 3 * *"`, `"0 0 3 * * * *"`}, scheduled("'0 0 3 * *'")},
		{"a.yaml", scheduled("['@daily', '0 3 * * mon *']"), []string{`"0 3 * * mon"`}, scheduled("['@daily', '0 3 * * mon']")},
		{"a.yaml", scheduled("'H(7-7) 3 * * * *'"), []string{`"7 3 * * *"`}, scheduled("'7 3 * * *'")},
		{"a.yaml", scheduled("{hour: 4}"), []string{`minute: "*"`, "minute: 0"}, scheduled("{hour: 4, minute: '*'}")},
		{"a.yaml", scheduled("{hour: '*/2'}"), []string{`minute: "*"`, "minute: 0"}, scheduled("{hour: '*/2', minute: '*'}")},
		{"a.yaml", scheduled("{minute: 5, dayOfWeek: mon}"), []string{`hour: "*"`, "hour: 0"}, scheduled("{minute: 5, hour: '*', dayOfWeek: mon}")},
		{"a.yaml", scheduled("{dayOfMonth: 1}"), []string{"minute: 0 and hour: 0"}, scheduled("{minute: '*', hour: '*', dayOfMonth: 1}")},
		{"a.yaml", scheduled("'0 3 1 * mon'"), []string{"dayMatch: and", "dayMatch: or"}, scheduled("'0 3 1 * mon', dayMatch: and")},
		{"a.hcl", "job \"a\" {\ncommand = \"x\"\nschedule = \"0 3 1 * mon\"\n}\n", []string{`day_match = "and"`, `day_match = "or"`},
			"job \"a\" {\ncommand = \"x\"\nschedule = \"0 3 1 * mon\"\nday_match = \"and\"\n}\n"},
		{"a.yaml", scheduled("manual, onFailure: {retry: {initialDelay: 5}}"), []string{"retries: 3", "retries: 0"},
			scheduled("manual, onFailure: {retry: {initialDelay: 5, maximumRetries: 0}}")},
		{"a.yaml", scheduled("manual, onFailure: {retry: {}}"), []string{"retries: 3"}, scheduled("manual")},
	} {
		t.Run(c.text, func(t *testing.T) {
			load := func(text string, refuse bool) (*Config, Diagnostics) {
				return Load(Sources{Inline: []Inline{{c.file, text}}, Host: testHost{}, RefuseAmbiguous: refuse})
			}
			_, diags := load(c.text, true)
			require.Len(t, diags.Errors(), 1, "errors")
			for _, reading := range c.readings {
				assert.Contains(t, diags.Errors()[0].Hint, reading, "hint")
			}
			accepted, diags := load(c.text, false)
			requireLoaded(t, accepted, diags)
			first, count := accepted.Ambiguities.Summary()
			assert.Equal(t, 1, count, "accepted ambiguities")
			assert.Equal(t, "a", first.Job, "job of the ambiguity")
			corrected, diags := load(c.same, true)
			requireLoaded(t, corrected, diags)
			assert.Equal(t, accepted.JobSetID, corrected.JobSetID, "job-set ID after the correction")
		})
	}
}

func TestUnambiguousJobs(t *testing.T) {
	for _, text := range []string{
		scheduled("'0 0 3 * * 2090'"),
		scheduled("'0 0 3 * * * *'"),
		scheduled("{minute: 5}"),
		scheduled("{second: 5}"),
		scheduled("{minute: '*/5', dayOfMonth: 19}"),
		scheduled("{second: '*/10', hour: 4}"),
		scheduled("{minute: 0, hour: 4, month: 1, year: '*'}"),
		scheduled("'0 3 */2 * mon'"),
		"defaults: {dayMatch: or}\n" + scheduled("'0 3 1 * mon'"),
		"defaults: {onFailure: {retry: {maximumRetries: 2}}}\n" + scheduled("manual, onFailure: {retry: {initialDelay: 5}}"),
	} {
		_, diags := Load(Sources{Inline: []Inline{{"a.yaml", text}}, Host: testHost{}, RefuseAmbiguous: true})
		assert.Empty(t, diags.Errors(), "errors of %s", text)
	}
}

func TestDefaultsWithoutEffect(t *testing.T) {
	const (
		defaults = "defaults: {executionTimeout: 1h}\n"
		mail     = "defaults: {onFailure: {report: {mail: {from: a@example.org, to: b@example.org}}}}\n"
	)
	job := scheduled("manual")
	crontabs := "crontabs: {users: " + t.TempDir() + "}\n"
	for name, c := range map[string]struct {
		files   map[string]string
		refused string
	}{
		"beside the jobs":           {map[string]string{"a.yaml": defaults, "b.yaml": job}, "a.yaml"},
		"above included jobs":       {map[string]string{"a.yaml": defaults + "include: [_b.yaml]", "_b.yaml": job}, "a.yaml"},
		"included without jobs":     {map[string]string{"a.yaml": "include: [_d.yaml]", "_d.yaml": defaults, "b.yaml": job}, "_d.yaml"},
		"included by a pattern":     {map[string]string{"a.yaml": job + "include: ['t/*.yaml']", "t/d.yaml": defaults}, "d.yaml"},
		"beside crontabs":           {map[string]string{"a.yaml": defaults + crontabs}, "a.yaml"},
		"mail without crontabs":     {map[string]string{"a.yaml": mail}, "a.yaml"},
		"mail for crontabs":         {map[string]string{"a.yaml": mail + crontabs}, ""},
		"included through a file":   {map[string]string{"a.yaml": defaults, "_c.yaml": "include: [a.yaml]", "b.yaml": job + "include: [_c.yaml]"}, ""},
		"the last job was removed":  {map[string]string{"a.yaml": defaults + "jobs: []"}, ""},
		"the tasks of a DAG":        {map[string]string{"a.yaml": defaults + "dags: [{name: d, tasks: [{id: t, command: x}]}]"}, ""},
		"an empty defaults section": {map[string]string{"a.yaml": "defaults: {}", "b.yaml": job}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			_, diags := Load(Sources{Dirs: []string{directoryWith(t, c.files)}, Host: testHost{root: true}, RefuseAmbiguous: true})
			if c.refused == "" {
				assert.Empty(t, diags.Errors(), "errors")
				return
			}
			require.Len(t, diags.Errors(), 1, "errors")
			assert.Equal(t, c.refused, filepath.Base(diags.Errors()[0].File), "file of the error")
			assert.Equal(t, "defaults", diags.Errors()[0].Key, "key of the error")
		})
	}
}

func TestDefaultsBesideOtherErrors(t *testing.T) {
	keys := func(file, text string) []string {
		dir := directoryWith(t, map[string]string{"a.yaml": "defaults: {nice: 1}", file: text})
		_, diags := Load(Sources{Dirs: []string{dir}, Host: testHost{zone: "Europe/Berlin"}, RefuseAmbiguous: true})
		return lists.Map(diags.Errors(), func(d Diagnostic) string { return d.Key })
	}
	assert.NotContains(t, keys("b.yaml", "include: [a.yaml]\njobs: ["), "defaults", "errors if the including file is broken")
	assert.Contains(t, keys("b.crontab", "@daily /bin/backup\n"), "defaults", "errors beside an ambiguous crontab")
}

func TestReloadRefusesOnlyNewAmbiguities(t *testing.T) {
	const (
		old      = "- {name: a, command: x, schedule: {hour: 4}}\n"
		retry    = "defaults: {onFailure: {retry: {jitter: 0.5}}}\njobs:\n- {name: a, command: x, schedule: manual}\n"
		crontab  = "15 3 * * * /bin/backup\n"
		defaults = "defaults: {nice: 1}\n"
	)
	for name, c := range map[string]struct {
		file, before, after string
		refused             bool
	}{
		"a job is added above":      {"a.yaml", "jobs:\n" + old, "jobs:\n- {name: b, command: x, schedule: manual}\n" + old, false},
		"the schedule changes":      {"a.yaml", "jobs:\n" + old, scheduled("{hour: 5}"), true},
		"a different field":         {"a.yaml", scheduled("{dayOfMonth: 4}"), scheduled("{dayOfWeek: 4}"), true},
		"the job is copied":         {"a.yaml", "jobs:\n" + old, "jobs:\n" + old + "- {name: b, command: x, schedule: {hour: 4}}", true},
		"a new job inherits":        {"a.yaml", retry, retry + "- {name: b, command: x, schedule: manual}", true},
		"a crontab gets a comment":  {"a.crontab", crontab, "# nightly\n" + crontab, false},
		"a crontab gets an entry":   {"a.crontab", crontab, crontab + "0 4 * * * /bin/other\n", true},
		"defaults move in the file": {"a.yaml", defaults, "# settings\n" + defaults, false},
		"defaults change":           {"a.yaml", defaults, "defaults: {nice: 2}", true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := directoryWith(t, map[string]string{c.file: c.before})
			s := Sources{Dirs: []string{dir}, Host: testHost{zone: "Europe/Berlin"}}
			started, diags := Load(s)
			requireLoaded(t, started, diags)
			require.NoError(t, os.WriteFile(filepath.Join(dir, c.file), []byte(c.after), 0o600))
			s.Previous, s.RefuseAmbiguous = (&Config{}).WithJobsOf(started), true
			_, diags = Load(s)
			assert.Equal(t, c.refused, diags.HasErrors(), "whether the reload is refused: %v", diags)
		})
	}
}
