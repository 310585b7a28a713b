package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func jobWithURLs(urls string) string {
	return "jobs: [{name: j, command: x, schedule: '@daily', onFailure: {report: {urls: " + urls + "}}}]"
}

func TestFormsOfURLs(t *testing.T) {
	const hclJob = "job \"j\" {\ncommand = \"x\"\nschedule = \"@daily\"\non_failure {\nreport {\nurls = %s\n}\n}\n}"
	written, variable := Secret{Value: "ntfy://h/t?tags=a,b"}, Secret{FromEnvVar: "UNSET_URL"}
	for file, want := range map[goldenFile][]Secret{
		yamlFile(jobWithURLs(`"ntfy://h/t?tags=a,b"`)):                              {written},
		yamlFile(jobWithURLs(`{fromEnvVar: UNSET_URL}`)):                            {variable},
		yamlFile(jobWithURLs(`["ntfy://h/t?tags=a,b", {fromEnvVar: UNSET_URL}]`)):   {written, variable},
		{"a.hcl", fmt.Sprintf(hclJob, `"ntfy://h/t?tags=a,b"`)}:                     {written},
		{"a.hcl", fmt.Sprintf(hclJob, `env("UNSET_URL")`)}:                          {variable},
		{"a.hcl", fmt.Sprintf(hclJob, `["ntfy://h/t?tags=a,b", env("UNSET_URL")]`)}: {written, variable},
	} {
		assert.Equal(t, want, mustLoad(t, testHost{}, file).Jobs[0].OnFailure.URLs, "%v", file)
	}
	assert.Nil(t, mustLoad(t, testHost{}, yamlFile(jobWithURLs("[]"))).Jobs[0].OnFailure, "receivers of an empty list")

	_, diags := loadFiles(t, testHost{}, yamlFile(jobWithURLs("["+strings.Repeat("'ntfy://h/t', ", maxURLs+1)+"]")))
	wantProblem(t, diags.Errors(), "at most 10 URLs")
}

func TestURLsStaySecret(t *testing.T) {
	cfg := mustLoad(t, testHost{}, yamlFile(jobWithURLs("'ntfy://h/hunter2'")))
	other := mustLoad(t, testHost{}, yamlFile(jobWithURLs("'https://ntfy.sh/other'")))
	assert.Equal(t, other.JobSetID, cfg.JobSetID, "job-set ID")

	definitions, _ := Define(Sources{Dirs: []string{directoryWith(t, map[string]string{"a.yaml": jobWithURLs("'ntfy://h/hunter2'")})}})
	require.Len(t, definitions, 1, "definitions")
	last := definitions[0].Settings[len(definitions[0].Settings)-1]
	assert.Equal(t, "onFailure.report.urls[0].value=***", last.Key+"="+last.Text, "setting")

	for _, text := range []string{
		jobWithURLs("'https://h/hunter2'"),
		jobWithURLs("[hunter2]"),
		"onProblem:\n  report:\n    urls:\n      - gotify://h/hunter2\n",
	} {
		_, diags := loadFiles(t, testHost{}, yamlFile(text))
		require.Len(t, diags.Errors(), 1, "errors in %s", text)
		assert.NotContains(t, fmt.Sprintf("%#v", diags), "hunter2", "diagnostics")
	}

	_, diags := loadApplied(t, "", false, map[string]string{"a.yaml": "onProblem: {report: {urls: 'ntfy://h/t'}}"})
	wantProblem(t, diags.Errors(), "onProblem.report.urls[0] contains a secret")
}

func TestURLInAFileIsCheckedWhereItCanBeRead(t *testing.T) {
	file := filepath.Join(t.TempDir(), "url")
	text := jobWithURLs("{fromFile: '" + file + "'}")
	mustLoad(t, testHost{}, yamlFile(text))

	require.NoError(t, os.WriteFile(file, []byte("https://h/hunter2\n"), 0o600))
	const reason = "this URL is not a webhook"
	_, diags := loadFiles(t, testHost{}, yamlFile(text))
	wantProblem(t, diags.Errors(), reason)

	files := map[string]string{"a.yaml": text}
	_, _, diags = Pack([]string{directoryWith(t, files)}, Sources{})
	assert.Empty(t, diags, "diagnostics on a workstation")
	_, diags = loadApplied(t, "", true, files)
	wantProblem(t, diags.Errors(), reason)
	cfg, diags := loadApplied(t, "", false, files)
	requireLoaded(t, cfg, diags)
	wantProblem(t, diags, reason)
}

func TestURLsAreNew(t *testing.T) {
	b := &Bundle{Files: map[string][]byte{"a.yaml": []byte(jobWithURLs("{fromFile: /url}"))}}
	assert.Equal(t, "urls (a.yaml:1)", b.firstSettingAfter("0.12"))
}
