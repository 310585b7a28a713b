package command

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/deploy"
)

const zonedJobs = `jobs:
  - name: nightly
    command: "true"
    schedule: "30 2 * * *"
    timezone: Europe/Berlin
  - name: hourly
    command: "true"
    schedule: "@hourly"
  - name: off
    command: "true"
    schedule: "@daily"
    enabled: false
  - name: boot
    command: "true"
    schedule: "@reboot"
`

// The clocks of the zone go forward at 02:00 on 29 March 2026.
func TestNext(t *testing.T) {
	dir := configDir(t, map[string]string{"jobs.yaml": zonedJobs})
	r := run(t, nil, "next", dir, "-job=nightly", "-from=2026-03-28", "-n=3")
	r.expect(t, base.ExitOK, []string{
		"2026-03-28 01:30:00Z  Sat 2026-03-28 02:30:00 +01:00  Europe/Berlin  nightly",
		"2026-03-29 01:00:00Z  Sun 2026-03-29 03:00:00 +02:00  Europe/Berlin  nightly",
		"2026-03-30 00:30:00Z  Mon 2026-03-30 02:30:00 +02:00  Europe/Berlin  nightly",
	}, nil)
	var moved string
	for line := range strings.Lines(r.out) {
		if strings.Contains(line, "03-29 03:00") {
			_, moved, _ = strings.Cut(line, "nightly")
		}
	}
	if note := strings.TrimSpace(moved); note == "" || note == "-" {
		t.Errorf("the moved firing has no note:\n%s", r.out)
	}

	r = run(t, nil, "next", "-config-file", filepath.Join(dir, "jobs.yaml"), "-format=json", "-n=4", "-from=2026-02-28T23:30:00Z")
	r.expect(t, base.ExitOK, []string{"["}, nil)
	var list []deploy.Firing
	r.decode(t, &list)
	var got []string
	for _, f := range list {
		got = append(got, f.Job+" "+f.At.Format(time.RFC3339))
	}
	want := "hourly 2026-03-01T00:00:00Z, hourly 2026-03-01T01:00:00Z, nightly 2026-03-01T01:30:00Z, hourly 2026-03-01T02:00:00Z"
	if strings.Join(got, ", ") != want {
		t.Errorf("got %q, want %q", got, want)
	}
	nightly := list[2]
	assert.Equal(t, "2026-03-01T02:30:00+01:00", nightly.Local, "local time of the nightly firing")
	assert.Equal(t, api.NullString("Europe/Berlin"), nightly.Zone, "zone of the nightly firing")
	assert.Empty(t, nightly.Note, "note on the nightly firing")
}

// Many jobs use a different code path.
func TestNextOfMany(t *testing.T) {
	var b strings.Builder
	b.WriteString("jobs:\n")
	for i := range 60 {
		b.WriteString("  - name: job-" + string(rune('A'+i%26)) + string(rune('a'+i/26)) + "\n    command: \"true\"\n    schedule: \"")
		b.WriteString(time.Date(0, 1, 1, 0, 59-i, 0, 0, time.UTC).Format("4") + " * * * *\"\n")
	}
	dir := configDir(t, map[string]string{"jobs.yaml": b.String()})
	r := run(t, nil, "next", dir, "-n=3", "-format=json")
	r.expect(t, base.ExitOK, []string{"["}, nil)
	var list []deploy.Firing
	if err := json.Unmarshal([]byte(r.out), &list); err != nil || len(list) != 3 {
		t.Fatalf("%d firings (%v)", len(list), err)
	}
	for i, f := range list {
		if want := noon.Add(time.Duration(i+1) * time.Minute); !f.At.Equal(want) {
			t.Errorf("firing %d is at %v, want %v", i, f.At, want)
		}
	}
}

func TestNextWithoutFirings(t *testing.T) {
	dir := configDir(t, map[string]string{"jobs.yaml": zonedJobs})
	run(t, nil, "next", dir, "-job=boot").expect(t, base.ExitOK, []string{"No upcoming firings.\n"}, nil)
	run(t, nil, "next", dir, "-job=off", "-n=1").expect(t, base.ExitOK, []string{"2026-03-02 00:00:00Z"}, nil)
	if r := run(t, nil, "next", dir, "-job=boot", "-format=json"); r.out != "[]\n" {
		t.Errorf("nothing is %q", r.out)
	}
}

func TestNextMisuse(t *testing.T) {
	dir := configDir(t, map[string]string{"jobs.yaml": zonedJobs})
	run(t, nil, "next", dir, "-n=0").expect(t, base.ExitMisuse, nil, []string{"-n=0: must be 1 to 10000"})
	run(t, nil, "next", dir, "-from=soon").expect(t, base.ExitMisuse, nil, []string{"expected a time such as 2026-03-29T01:30:00Z"})
	run(t, nil, "next", dir, "-job=hourl").expect(t, base.ExitFailed, nil, []string{`no job "hourl", did you mean "hourly"?`})
	run(t, nil, "next").expect(t, base.ExitFailed, nil, []string{"no configuration found"})
	bad := configDir(t, map[string]string{"jobs.yaml": badJobs})
	run(t, nil, "next", bad).expect(t, base.ExitFailed, nil, []string{":3:5: error: ", "error: the configuration is not valid: "})
}

// A schedule is tried without a configuration, or beside one.
func TestNextPreviewsSchedule(t *testing.T) {
	r := run(t, nil, "next", "-schedule", "30 2 * * *", "-timezone=Europe/Berlin", "-from=2026-03-28", "-n=2")
	r.expect(t, base.ExitOK, []string{
		"2026-03-28 01:30:00Z  Sat 2026-03-28 02:30:00 +01:00  Europe/Berlin",
		"2026-03-29 01:00:00Z  Sun 2026-03-29 03:00:00 +02:00  Europe/Berlin  02:30 does not exist",
	}, []string{"warning: when the clock changes on 2026-03-29: 02:30 does not exist", "warning: when the clock changes on 2026-10-25: 02:30 occurs twice"})

	dir := configDir(t, map[string]string{"jobs.yaml": zonedJobs})
	r = run(t, nil, "next", dir, "-schedule=0 * * * *", "-n=1")
	r.expect(t, base.ExitOK, []string{"2026-03-01 13:00:00Z", "Jobs with the same schedule: hourly.\n"}, nil)
	r = run(t, nil, "next", "-schedule=0 0 13 * 5", "-n=1", "-day-match=or", "-format=json", "-from=2026-01-01")
	r.requireCode(t, base.ExitOK)
	var preview api.SchedulePreview
	r.decode(t, &preview)
	require.Len(t, preview.Firings, 1, "firings")
	assert.Equal(t, "2026-01-02T00:00:00Z", preview.Firings[0].Local, "local time of the firing")
	assert.Equal(t, api.NullString("UTC"), preview.Timezone, "time zone")
	assert.Equal(t, "0 0 0 13 * 5 * either-day", preview.Canonical, "canonical schedule")

	run(t, nil, "next", "-schedule=@reboot").expect(t, base.ExitOK, []string{"No upcoming firings.\n"}, nil)
	run(t, nil, "next", "-schedule=0 0 13 * 5").expect(t, base.ExitOK, []string{"2026-03-13 00:00:00Z"}, []string{"warning: day of month and day of week are both restricted"})
}

func TestNextRejectsInvalidSchedule(t *testing.T) {
	run(t, nil, "next", "-schedule=0 61 * * *").expect(t, base.ExitFailed, nil, []string{
		`schedule:1:3: error: the schedule "0 61 * * *" cannot be read: hour "61": out of range`, "1 | 0 61 * * *", "  |   ^",
	})
	run(t, nil, "next", "-schedule=@daily", "-timezone=Europe/Berln").expect(t, base.ExitFailed, nil, []string{`unknown time zone "Europe/Berln"`, "hint: did you mean Europe/Berlin?"})
	run(t, nil, "next", "-schedule=@daily", "-schedule=@hourly").expect(t, base.ExitMisuse, nil, []string{"-schedule may be given only once"})
	run(t, nil, "next", "-timezone=Asia/Tokyo").expect(t, base.ExitMisuse, nil, []string{"require -schedule"})
	run(t, nil, "next", "-schedule=@daily", "-job=hourly").expect(t, base.ExitMisuse, nil, []string{"-job and -schedule are mutually exclusive"})
	bad := configDir(t, map[string]string{"jobs.yaml": badJobs})
	run(t, nil, "next", bad, "-schedule=@daily").expect(t, base.ExitFailed, nil, []string{"error: the configuration is not valid: "})
}

func TestNextTriesH(t *testing.T) {
	run(t, nil, "next", "-schedule=H 3 * * *", "-job=backup", "-n=1").expect(t, base.ExitOK, []string{"2026-03-02 03:27:00Z"}, nil)
	run(t, nil, "next", "-schedule=H 3 * * *").expect(t, base.ExitFailed, nil, []string{"H is computed from the name of the job"})
}

func TestNextListsAPeriod(t *testing.T) {
	dir := jobsDir(t, `
jobs:
  - {name: hourly, schedule: "0 * * * *", command: "true"}
  - {name: evening, schedule: "30 23 * * *", timezone: America/New_York, command: "true"}
`)
	for options, want := range map[string]int{
		"-to=2026-03-01T14:00:00Z":                            2,
		"-to=2026-03-01":                                      11 + 1, // That evening in New York is the next day in UTC.
		"-from=2026-03-03 -to=2026-03-04":                     48 + 2,
		"-to=2030-01-01 -n=3":                                 3,
		"-from=2026-03-02T01:00:00Z -to=2026-03-01":           1,
		"-from=2026-03-02T01:10:00Z -to=2026-03-02T01:20:00Z": 0,
	} {
		var firings []deploy.Firing
		run(t, nil, append([]string{"next", dir, "-format=json"}, strings.Fields(options)...)...).decode(t, &firings)
		assert.Len(t, firings, want, "firings with %s", options)
	}
	var preview api.SchedulePreview
	run(t, nil, "next", "-schedule=@hourly", "-to=2026-03-02", "-format=json").decode(t, &preview)
	assert.Len(t, preview.Firings, 11+24, "firings of a schedule")

	run(t, nil, "next", dir, "-to=2030-01-01").expect(t, base.ExitMisuse, nil, []string{"more than 10000 firings"})
	run(t, nil, "next", "-schedule=@hourly", "-to=9999-01-01").expect(t, base.ExitMisuse, nil, []string{"more than 10000 firings"})
	run(t, nil, "next", dir, "-to=2026-02-01").expect(t, base.ExitMisuse, nil, []string{"-to is before the start"})
}
