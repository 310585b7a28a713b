package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/command/base"
)

const (
	layeredDefaults = `defaults:
  captureStdout: true
  onFailure:
    retry: {maximumRetries: 3, initialDelay: 10, maximumDelay: 60, backoffMultiplier: 2}
`
	layeredJobs = `include: [_defaults.yaml]
web:
  listen: ["http://127.0.0.1:0"]
  authToken:
    value: hunter2-of-the-api
jobs:
  - name: backup
    command: |
      echo one
      echo two
    schedule: "0 3 * * *"
    environment:
      - key: DB_PASSWORD
        value: hunter2-of-the-job
  - name: feed
    command: [feed, --all]
    schedule: "@hourly"
    captureStdout: false
    shell: ""
`
)

func layered(t *testing.T) string {
	t.Helper()
	return configDir(t, map[string]string{"_defaults.yaml": layeredDefaults, "jobs.yaml": layeredJobs})
}

// line returns the cells of the row that begins with key.
func line(t *testing.T, text, key string) string {
	t.Helper()
	for row := range strings.Lines(text) {
		if fields := strings.Fields(row); len(fields) > 0 && fields[0] == key {
			return strings.Join(fields, " ")
		}
	}
	t.Fatalf("no row %q in\n%s", key, text)
	return ""
}

func TestConfigShow(t *testing.T) {
	dir := layered(t)
	jobs, defaults := filepath.Join(dir, "jobs.yaml"), filepath.Join(dir, "_defaults.yaml")
	r := run(t, nil, "config", "show", dir)
	r.expect(t, base.ExitOK, []string{"KEY", "\nJob backup\n\n", "\nJob feed\n\n"}, nil)
	if strings.Contains(r.out, "hunter2") {
		t.Errorf("a secret is shown:\n%s", r.out)
	}
	for key, want := range map[string]string{
		"web.authToken.value":     jobs + ":5 ***",
		"startingDeadline":        "built in 30",
		"environment.DB_PASSWORD": jobs + ":14 ***",
	} {
		if got := line(t, r.out, key); got != key+" "+want {
			t.Errorf("got %q, want %q", got, key+" "+want)
		}
	}

	r = run(t, nil, "config", "show", "-config-file", jobs, "-job=backup")
	r.expect(t, base.ExitOK, []string{"KEY"}, nil)
	for key, want := range map[string]string{
		"command":                        jobs + ":8 \"echo one\\necho two\\n\"",
		"captureStdout":                  defaults + ":2 true",
		"onFailure.retry.maximumRetries": defaults + ":4 3",
		"enabled":                        "built in true",
	} {
		if got := line(t, r.out, key); got != key+" "+want {
			t.Errorf("got %q, want %q", got, key+" "+want)
		}
	}
	if strings.Contains(r.out, "feed") || strings.Contains(r.out, "web.") {
		t.Errorf("-job shows more than the job:\n%s", r.out)
	}
	r = run(t, nil, "config", "show", dir, "-job", "feed")
	for key, want := range map[string]string{
		"captureStdout": jobs + ":18 false", "shell": jobs + `:19 ""`, "streamPrefix": `built in "[{job_name} {stream_name}] "`,
	} {
		if got := line(t, r.out, key); got != key+" "+want {
			t.Errorf("got %q, want %q", got, key+" "+want)
		}
	}
}

func TestConfigShowJSON(t *testing.T) {
	dir := layered(t)
	r := run(t, nil, "config", "show", dir, "-format=json")
	r.expect(t, base.ExitOK, []string{"{"}, nil)
	var all config.Explanation
	r.decode(t, &all)
	require.Len(t, all.Jobs, 2, "jobs")
	require.NotEmpty(t, all.Settings, "settings")
	hidden := 0
	for _, v := range append(all.Settings, all.Jobs[0].Values...) {
		if v.Hidden {
			hidden++
		}
		if strings.Contains(v.Text, "hunter2") || v.Hidden != (v.Text == "***") {
			t.Errorf("shown: %+v", v)
		}
	}
	if hidden != 2 {
		t.Errorf("%d values are hidden", hidden)
	}
	r = run(t, nil, "config", "show", dir, "-format=json", "-job=feed")
	var one config.JobValues
	r.decode(t, &one)
	assert.Equal(t, "feed", one.Name, "name of the selected job")
	assert.NotEmpty(t, one.Values, "values of the selected job")
}

func TestConfigShowRefused(t *testing.T) {
	dir := layered(t)
	run(t, nil, "config", "show", dir, "-job=feeed").expect(t, base.ExitFailed, nil, []string{`the configuration has no job "feeed", did you mean "feed"?`})
	run(t, nil, "config", "show").expect(t, base.ExitFailed, nil, []string{"no configuration found"})
	bad := configDir(t, map[string]string{"jobs.yaml": badJobs})
	run(t, nil, "config", "show", bad).expect(t, base.ExitFailed, nil, []string{":3:5: error: ", "error: the configuration is not valid: "})
	run(t, nil, "config", "show", "-format=yaml", dir).expect(t, base.ExitMisuse, nil, []string{"must be table or json"})
}

func TestConfigShowWithoutJobs(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a.yaml")
	if err := os.WriteFile(file, []byte("jobs: []\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r := run(t, nil, "config", "show", "-format=json", file)
	r.expect(t, base.ExitOK, []string{`"jobs": []`}, nil)
	assert.NotContains(t, r.out, "null", "empty lists should be printed as []")
}
