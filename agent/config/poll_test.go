package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// notesAbout returns the notes about one key of some jobs, which must load without a warning.
func notesAbout(t *testing.T, key, jobs string) (notes []string) {
	t.Helper()
	cfg, diags := loadFiles(t, testHost{}, yamlFile("dataDir: /data\njobs: ["+jobs+"]"))
	require.NotNil(t, cfg, "the configuration should load: %v", diags)
	assert.Empty(t, diags.Warnings(), "warnings, which make validate -strict fail")
	for _, d := range diags.Notes() {
		if d.Key == key {
			notes = append(notes, d.Job+": "+d.Message+"; "+d.Hint)
		}
	}
	return notes
}

func TestPollingUntilTheNextFiringIsNoted(t *testing.T) {
	first := func(schedule, duration string) string {
		return "{name: a, command: x, schedule: " + schedule + ", poll: {every: 1m, for: " + duration + "}}"
	}
	step := func(duration string) string {
		return "{name: b, command: x, after: a, poll: {every: 1m, for: " + duration + "}}, {name: a, command: x, schedule: '@hourly'}"
	}
	ends := func(interval string) []string {
		return []string{"a: the polling can last until the next firing, which then ends the polling as a failure; " +
			"make for shorter than " + interval + ", the shortest interval of the schedule"}
	}
	for name, c := range map[string]struct {
		jobs string
		want []string
	}{
		"shorter than the interval": {first("'@hourly'", "59m"), nil},
		"equal to the interval":     {first("'@hourly'", "1h"), ends("1h")},
		"longer than the interval":  {first("'@hourly'", "2h"), ends("1h")},
		"uneven intervals":          {first("'0 6,9 * * *'", "4h"), ends("3h")},
		"several schedules":         {first("['0 6 * * *', '0 8 * * mon']", "4h"), ends("2h")},
		"a single firing":           {first("'0 6 5 1 * 2090'", "366d"), nil},
		"manual":                    {first("manual", "366d"), nil},
		"@reboot":                   {first("'@reboot'", "366d"), nil},
		"disabled":                  {first("'@hourly', enabled: false", "2h"), nil},
		"a step that ends in time":  {step("59m"), nil},
		"a step": {step("1h"), []string{"b: the polling can last until the next firing, whose round then has to wait for this step; " +
			"make for shorter than 1h, the shortest interval of the schedule"}},
	} {
		t.Run(name, func(t *testing.T) {
			assert.Equal(t, c.want, notesAbout(t, "poll.for", c.jobs), "notes")
		})
	}
}
