package config

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestWorkingDay(t *testing.T) {
	for _, file := range []goldenFile{
		yamlFile(oneJob(`name: a, command: x, schedule: "0 18 LW * *", except: 2040-12-31, workingDay: previous`)),
		{"a.hcl", "job \"a\" {\ncommand = \"x\"\nschedule = \"0 18 LW * *\"\nexcept = \"2040-12-31\"\nworking_day = \"previous\"\n}\n"},
	} {
		job := mustLoad(t, testHost{}, file).Jobs[0]
		next := job.Schedule.Next(time.Date(2040, time.December, 1, 0, 0, 0, 0, time.UTC), job.Location)
		assert.Equal(t, "2040-12-28 18:00:00", next.Format(time.DateTime), "firing of December")
	}
}

func TestNoteSuggestsWorkingDay(t *testing.T) {
	for keys, isNoted := range map[string]bool{
		`schedule: "0 9,18 1 * *", except: "*-01-01"`:                 true,
		`schedule: "0 18 1 * *", except: "*-01-01", workingDay: next`: false,
		`schedule: "0 18 1 * *", except: "*-01-02"`:                   false,
		`schedule: "0 18 1 * *", except: 2099-01-01`:                  false,
		`schedule: "0 18 * * *", except: "*-01-01"`:                   false,
	} {
		_, problems := Define(Sources{Inline: []Inline{{Name: "a.yaml", Text: oneJob("name: a, command: x, " + keys)}}})
		if !isNoted {
			assert.Empty(t, problems, keys)
			continue
		}
		require.Len(t, problems, 1, keys)
		assert.Equal(t, Note, problems[0].Severity, "severity")
		assert.Contains(t, problems[0].Hint, "workingDay: previous", "hint")
	}
}

func TestJobTurnsOffAnInheritedWorkingDay(t *testing.T) {
	plain := mustLoad(t, testHost{}, yamlFile(`jobs: [{name: a, command: x, schedule: "@daily"}, {name: b, command: x, schedule: "@every 1h"}]`))
	off := mustLoad(t, testHost{}, yamlFile(`
defaults: {workingDay: next}
jobs: [{name: a, command: x, schedule: "@daily", workingDay: none}, {name: b, command: x, schedule: "@every 1h", workingDay: none}]`))
	assert.Empty(t, off.Jobs[0].Schedule.Direction(), "direction")
	assert.Equal(t, plain.JobSetID, off.JobSetID, "job-set ID")
}
