package e2e

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// crontabCase reads a crontab from the test cases of the configuration package.
func crontabCase(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../../agent/config/testdata/cases", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// Crontab lines behave as in cron, including percent signs, backslashes, quotes and a missing final newline.
func TestLinesOfCrontabs(t *testing.T) {
	t.Parallel()
	a := newAlone(t, testcluster.Options{})
	a.WriteFile("variables.crontab", crontabCase(t, "variables.crontab"))
	percent := strings.Split(crontabCase(t, "percent.crontab"), "\n")
	for i, line := range percent {
		if regexp.MustCompile(`[^\\]%`).MatchString(line) { // refused, see below
			percent[i] = "# " + line
		}
	}
	a.WriteFile("percent.crontab", strings.Join(percent, "\n"))
	a.begin()
	jobs, err := a.Client.Jobs(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, j := range jobs {
		if strings.Contains(j.Name, ".crontab:") {
			names = append(names, j.Name)
		}
	}
	if want := []string{"percent.crontab:2", "percent.crontab:8", "variables.crontab:5", "variables.crontab:7", "variables.crontab:9",
		"variables.crontab:11", "variables.crontab:13", "variables.crontab:14"}; !slices.Equal(names, want) {
		t.Fatalf("jobs %q, want %q", names, want)
	}
	for job, prints := range map[string]string{
		"percent.crontab:2":    `(?m)^\d{4}-\d\d-\d\d$`,
		"percent.crontab:8":    `(?m)^a\tb$`,
		"variables.crontab:5":  regexp.QuoteMeta("[1][two words ][x # not a comment][]"),
		"variables.crontab:9":  `(?m)^six in Kolkata$`,
		"variables.crontab:14": regexp.QuoteMeta("[last]"),
	} {
		a.runSuccessfully(job)
		testcluster.Eventually(t, "what "+job+" prints", func() error {
			if !regexp.MustCompile(prints).MatchString(a.Log()) {
				return errors.New("no " + prints)
			}
			return nil
		})
	}
	missing := a.run("variables.crontab:7") // ./run does not exist
	assert.Equal(t, "127", exitCode(missing), "exit code of %+v", missing)

	// The complete file has unescaped percent signs. It is rejected, and the loaded jobs stay.
	a.WriteFile("percent.crontab", crontabCase(t, "percent.crontab"))
	status, err := a.Client.Reload(t.Context())
	require.NoError(t, err)
	assert.Equal(t, api.ConfigFailed, status.State, "state after the reload")
	require.Len(t, status.Errors, 2, "errors of the reload")
	assert.Equal(t, 4, status.Errors[0].Line, "line of the first error")
	assert.Equal(t, 6, status.Errors[1].Line, "line of the second error")
	a.run("percent.crontab:8")
}

// A line that restricts both day fields fires on either, in every command and route that lists firings.
func TestDaysOfCrontabs(t *testing.T) {
	t.Parallel()
	const job = "both-day-fields.crontab:2"
	a := newAlone(t, testcluster.Options{})
	a.WriteFile("both-day-fields.crontab", crontabCase(t, "both-day-fields.crontab"))
	a.begin()
	if !strings.Contains(a.Log(), "both day fields are restricted") {
		t.Errorf("the warning is missing:\n%s", a.Log())
	}
	want := []string{"2026-05-01T16:00Z", "2026-05-08T16:00Z", "2026-05-15T16:00Z", "2026-05-22T16:00Z", "2026-05-29T16:00Z", "2026-06-01T16:00Z"}
	from := time.Date(2026, 5, 1, 0, 0, 0, 0, time.UTC)
	file := filepath.Join(t.TempDir(), "both-day-fields.crontab")
	write(t, file, crontabCase(t, "both-day-fields.crontab"), 0o600)
	if got := firings(t, file, job, from.Format(time.RFC3339), len(want)); !slices.Equal(got, want) {
		t.Errorf("the program says %v, want %v", got, want)
	}
	next, err := a.Client.Next(t.Context(), job, len(want), from)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, f := range next.Firings {
		got = append(got, f.At.UTC().Format("2006-01-02T15:04Z"))
	}
	if !slices.Equal(got, want) {
		t.Errorf("the agent says %v, want %v", got, want)
	}
	// So does the next scheduled firing.
	next, err = a.Client.Next(t.Context(), job, 1, time.Time{})
	require.NoError(t, err)
	require.Len(t, next.Firings, 1, "next firings of %s", job)
	j, err := a.Client.Job(t.Context(), job)
	require.NoError(t, err)
	require.NotNil(t, j.ScheduledIn, "time until the next firing of %s", job)
	if at := time.Now().Add(time.Duration(*j.ScheduledIn * float64(time.Second))); at.Sub(next.Firings[0].At.Time).Abs() > time.Hour {
		t.Errorf("it waits for %v, and would fire at %v", at, next.Firings[0].At)
	}
}
