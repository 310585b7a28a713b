package config

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

type variables = map[string]string

// loadEnvFileJob loads a job whose env_file has a text.
func loadEnvFileJob(t *testing.T, keys, text string) (*Config, Diagnostics) {
	t.Helper()
	return loadFiles(t, testHost{}, yamlFile(oneJob(keys+", env_file: app.env")), goldenFile{"app.env", text})
}

func variablesOf(t *testing.T, cfg *Config, job string) variables {
	t.Helper()
	all := variables{}
	for _, v := range jobNamed(t, cfg, job).Environment {
		all[v.Key] = v.Value
	}
	return all
}

func TestEnvFileSyntax(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		text       string
		want       variables
		diagnostic string
	}{
		"comment":                 {"A=6432  # the pooler\nB=1\t#x\n", variables{"A": "6432", "B": "1"}, ""},
		"no-break spaces":         {"A=1\u00a0\u00a0# copied from a page\n", variables{"A": "1"}, ""},
		"only a comment":          {"A= # fill this in\n", variables{"A": ""}, ""},
		"# within a value":        {"A=#fff\nB=a#b\nC=\"a # b\" # \"c\"\n", variables{"A": "#fff", "B": "a#b", "C": "a # b"}, ""},
		"comment after a quote":   {"A=\"x\"#c\n", variables{"A": "x"}, ""},
		"quote in a comment":      {"# A=\"x\nB=1\n# y\"\n", variables{"B": "1"}, ""},
		"tabs":                    {"\t# comment\n\tA\t=\t1\t\n\texport B=2\n", variables{"A": "1", "B": "2"}, ""},
		"certificate":             {"A=\"-----BEGIN-----\nc2FtcGw=\n\n # x\n-----END-----\" # c\nB=1", variables{"A": "-----BEGIN-----\nc2FtcGw=\n\n # x\n-----END-----", "B": "1"}, ""},
		"JSON":                    {"A='{\n  \"a\": \"$b\"\n}'\n", variables{"A": "{\n  \"a\": \"$b\"\n}"}, ""},
		"lines from Windows":      {"A=\"a\r\nb\"\r\nB=1\r\n", variables{"A": "a\nb", "B": "1"}, ""},
		"export of several lines": {"export A=\"a\nB=b\"\n", variables{"A": "a\nB=b"}, ""},
		"apostrophe":              {"A='Let\\'s go'\nB=it's\n", variables{"A": "Let's go", "B": "it's"}, ""},
		"final backslash":         {"A='C:\\'\nB='x'\n", variables{"A": `C:\`, "B": "x"}, ""},
		"dollar":                  {"A=pa$$word\n", variables{"A": "pa$$word"}, ""},

		"reference":      {"A=\"a\nb\"\nB=${HOST}:80\n", variables{"A": "a\nb", "B": "${HOST}:80"}, "line 3: ${...} is not expanded"},
		"backquote":      {"A=\"a\\`b\"\n", variables{"A": "a\\`b"}, "are not replaced"},
		"continued line": {"A=one \\\n", variables{"A": `one \`}, "backslash"},
		"within quotes":  {"A=\"one \\\ntwo\"\n", variables{"A": "one \\\ntwo"}, "backslash"},
		"unclosed quote": {"A=\"a\nB=\"b\"\n", variables{"A": `"a`, "B": "b"}, "line 1: the quotes are part of the value"},
		"no name":        {"=1\nA B=2\n", variables{}, "skipped lines 1 and 2: "},
		"expansion":      {"export A=\"$B\nC=1\"\nD=1\n", variables{"D": "1"}, "skipped line 1: "},
	} {
		t.Run(name, func(t *testing.T) {
			cfg, diags := loadEnvFileJob(t, plainJob, c.text)
			requireLoaded(t, cfg, diags)
			assert.Equal(t, c.want, variablesOf(t, cfg, "a"), "variables")
			if c.diagnostic == "" {
				assert.Empty(t, diags, "diagnostics")
			} else {
				wantProblem(t, diags, c.diagnostic)
			}
		})
	}
}

func TestEnvFileErrorNamesTheOpenQuote(t *testing.T) {
	t.Parallel()
	_, diags := loadEnvFileJob(t, plainJob, "A=1\nCA=\"-----BEGIN-----\nc2FtcGxl\n")
	wantProblem(t, diags.Errors(), "line 3 has no =, and the value in line 2 does not end with its closing quote")
}

func TestCommandThatNeedsASkippedExport(t *testing.T) {
	t.Setenv("INHERITED", "x")
	const text = "export APP=shop\nexport SUBDIR=$APP/tmp OTHER=1\nexport INHERITED=$INHERITED:x\n"
	for keys, warns := range map[string]bool{
		"command: 'rm data/$SUBDIR'":                               true,
		"command: 'rm data/$OTHER'":                                true,
		"command: 'rm data/${SUBDIR-tmp} $APP $INHERITED $UNSET'":  false,
		"command: 'rm data/$SUBDIR', environment: {SUBDIR: x}":     false,
		"command: 'rm data/$SUBDIR', parameters: [{name: SUBDIR}]": false,
	} {
		cfg, diags := loadEnvFileJob(t, "name: a, schedule: manual, "+keys, text)
		requireLoaded(t, cfg, diags)
		assert.Equal(t, []string{"SUBDIR", "OTHER", "INHERITED"}, cfg.Jobs[0].SkippedVariables, "skipped variables with %s", keys)
		aboutCommand := slices.ContainsFunc(diags.Warnings(), func(d Diagnostic) bool { return d.Key == "command" })
		assert.Equal(t, warns, aboutCommand, "whether %s causes a warning: %v", keys, diags)
	}
}

// The IDs are those that version 0.12.0 computes. For the files that it refuses, they are the IDs of a starting agent.
func TestEnvFileKeepsTheJobSetID(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ text, jobSet, applied string }{
		"plain":                  {"A=1 # comment\nB='x'\n", "v1:dfc542308df5", "7/v1:ca79efc3829d"},
		"lines with =":           {"A=\"x\nB=y\n# z\nc2FtcGw=\"\nC=1\n", "v1:0f1fe9b68ec3", "7/v1:ca79efc3829d"},
		"export within a value":  {"A='x\nexport B=1\nC='\n", "v1:445f3d7354a0", "7/v1:ebfe538341df"},
		"export of several":      {"export A=\"x\nB=y\"\n", "v1:12c3853f02ae", "7/v1:ca79efc3829d"},
		"only a skipped export":  {"export A=$B\n", "v1:08ba5a935973", "7/v1:ca79efc3829d"},
		"both kinds of export":   {"export A=1\nexport B=$A\n", "v1:f2cbbf034e66", "7/v1:1f9083e5cdf2"},
		"tabs":                   {"\tA=1\nB\t=2\n=3\n", "v1:2e98cbdfe53f", "7/v1:ca79efc3829d"},
		"comment after a tab":    {"\t#A=1\n", "v1:31da5636fe69", "7/v1:ca79efc3829d"},
		"refused: a certificate": {"A=1\nCA=\"x\ny\nc2FtcGw=\"\n", "v1:35539b2e6a81", "7/v1:ca79efc3829d"},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(directoryWith(t, map[string]string{"env": c.text}), "env")
			// Neighbours share their lists of names, so jobs with the file and without variables alternate.
			cfg, diags := loadApplied(t, "", false, map[string]string{"a.yaml": `jobs:
  - {name: a, schedule: manual, command: x, env_file: ` + path + `}
  - {name: b, schedule: manual, command: x}
  - {name: c, schedule: manual, command: x, env_file: ` + path + `}
  - {name: d, schedule: manual, command: x, env_file: ` + path + `, environment: {OWN: x}, parameters: [{name: P}]}`})
			requireLoaded(t, cfg, diags)
			assert.Equal(t, c.jobSet, cfg.JobSetID[:15], "start of the job-set ID")
			assert.Equal(t, c.applied, cfg.AppliedID[:17], "start of the ID by which workers agree")
		})
	}
}

func TestReloadKeepsTheValuesOfAnInvalidEnvFile(t *testing.T) {
	t.Parallel()
	const jobs = "jobs:\n- {name: app, schedule: manual, command: x, env_file: app.env}\n" +
		"- {name: same-file, schedule: manual, command: x, env_file: app.env}\n"
	dir := directoryWith(t, map[string]string{"a.yaml": jobs, "app.env": "A=1\n"})
	write := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	cfg := loadDirectory(t, dir)
	reload := func() (diags Diagnostics) {
		cfg, diags = Load(Sources{Dirs: []string{dir}, Host: testHost{}, Previous: cfg})
		requireLoaded(t, cfg, diags)
		return diags
	}

	id := cfg.JobSetID
	write("app.env", "A=2\noops\n")
	diags := reload()
	require.Len(t, diags, 1, "diagnostics")
	assert.Equal(t, "env_file app.env: line 2 has no =, so its jobs keep the values that were last read", diags[0].Message)
	assert.True(t, diags[0].Ignored, "status should report the file")
	assert.Equal(t, id, cfg.JobSetID, "job-set ID")
	assert.False(t, cfg.EnvFileRecovered(), "the file should still be invalid")

	cfg = new(Config).WithJobsOf(cfg) // as after an error in the applied jobs
	require.NoError(t, os.Remove(filepath.Join(dir, "app.env")))
	write("a.yaml", jobs+"- {name: new, schedule: manual, command: x, env_file: new.env}\n- {name: other, schedule: manual, command: x}")
	reload()
	assert.True(t, jobNamed(t, cfg, "app").Enabled, "the job with earlier values should be enabled")
	assert.Equal(t, variables{"A": "1"}, variablesOf(t, cfg, "app"), "variables after a second reload")
	assert.Contains(t, jobNamed(t, cfg, "new").DisabledReason, "env_file new.env", "why the job without values is disabled")
	assert.True(t, jobNamed(t, cfg, "other").Enabled, "the job without the file should be enabled")

	reload()
	assert.False(t, jobNamed(t, cfg, "new").Enabled, "a file that was never read should not count as empty")

	write("app.env", "A=3\n")
	write("new.env", "")
	assert.True(t, cfg.EnvFileRecovered(), "the periodic check should notice the repair")
	assert.Empty(t, reload(), "diagnostics after the repair")
	assert.Equal(t, variables{"A": "3"}, variablesOf(t, cfg, "app"), "variables after the repair")
	assert.False(t, cfg.EnvFileRecovered(), "nothing should be left to recover")
}

func TestInvalidEnvFileDoesNotBlockANewVersion(t *testing.T) {
	t.Parallel()
	dir := directoryWith(t, map[string]string{"host.yaml": "dataDir: /data\napply: {signers: signers}\n", "signers": ""})
	version := &Bundle{Version: 1, Files: map[string][]byte{"a.yaml": []byte(oneJob(plainJob + ", env_file: /absent/a.env"))}}
	for name, sources := range map[string]Sources{
		"check before apply": {Previous: new(Config), Trial: true},
		"start":              {Starting: true},
	} {
		sources.Dirs = []string{dir}
		sources.Applied = func(string) (*Bundle, error) { return version, nil }
		cfg, diags := Load(sources)
		requireLoaded(t, cfg, diags)
		assert.Contains(t, cfg.Jobs[0].DisabledReason, "env_file /absent/a.env", "%s: why the job is disabled", name)
	}
}
