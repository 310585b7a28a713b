package config

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/schedule"
)

// The numbers must never change: jobs would fire at other times, and nodes of two versions would not agree.
func TestResolveHashed(t *testing.T) {
	for text, want := range map[string]string{
		"H 3 * * *":            "27 3 * * *",
		"H H H * * * *":        "25 26 15 * * * *",
		"H(10-19)/5 H/6 * * *": "12-19/5 4-23/6 * * *",
		"H H(3-4) H H H 2030":  "26 4 21 6 3 2030",
		"H(50-70) 3 * * *":     "H(50-70) 3 * * *",
		"5 4 * * THU":          "5 4 * * THU",
		"@hourly":              "@hourly",
	} {
		if got := ResolveHashed(text, "backup"); got != want {
			t.Errorf("%q is %q, want %q", text, got, want)
		}
	}
	minutes := map[string]bool{}
	for i := range 1000 {
		minute, _, _ := strings.Cut(ResolveHashed("H 3 * * *", "job-"+strconv.Itoa(i)), " ")
		minutes[minute] = true
	}
	if len(minutes) != 60 {
		t.Errorf("1,000 jobs start at %d different minutes", len(minutes))
	}
	cfg := mustLoad(t, testHost{}, yamlFile("jobs: [{name: backup, command: x, schedule: H 3 * * *}]"))
	if j := cfg.Jobs[0]; j.ScheduleText != "H 3 * * *" || !strings.HasPrefix(j.Schedule.Canonical(), "0 ") {
		t.Errorf("%q is %q", j.ScheduleText, j.Schedule.Canonical())
	}
}

func TestHintsForHashedValues(t *testing.T) {
	for _, text := range []string{"H/60 * * * *", "H(50-70) * * * *", "0 0 H(1-31) * *"} {
		_, ds := loadFiles(t, testHost{}, yamlFile("jobs: [{name: a, command: x, schedule: "+text+"}]"))
		require.Len(t, ds, 1, "diagnostics of %q", text)
		assert.Contains(t, ds[0].Hint, "H(0-29)", "hint for %q", text)
	}
	if _, ds := Try(given("schedule=H(0-29) * * * *"), testHost{}); !strings.Contains(ds.Reasons(), "-job") {
		t.Errorf("without a job: %v", ds)
	}
}

// Whether a schedule is valid does not depend on the name of the job.
func TestHashedStepIsValidForEveryName(t *testing.T) {
	for _, text := range []string{"H/45 * * * *", "H/59 H/23 * * *", "0 0 H/27 H/11 *", "0 0 * * H/6", "H(50-59)/9 * * * *", "H/45 * * * * * *"} {
		for i := range 300 {
			line := ResolveHashed(text, "job-"+strconv.Itoa(i))
			if _, err := schedule.Parse(line, schedule.DayMatchAnd); err != nil {
				t.Fatalf("%q became %q: %v", text, line, err)
			}
		}
	}
}
