package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// filesWithSecrets returns a directory whose job has some keys, and whose scripts are beside two secrets.
func filesWithSecrets(keys string) map[string]string {
	return map[string]string{
		"a.yaml":            "jobs: [{name: a, schedule: manual, " + keys + "}, {name: other, schedule: manual, command: x}]",
		"scripts/backup.sh": "true",
		"scripts/prod.env":  "A=1",
		"scripts/id_backup": "-----BEGIN OPENSSH " + "PRIVATE KEY-----\n" + strings.Repeat("c2FtcGxl", 8),
	}
}

func TestPatternThatMatchesASecret(t *testing.T) {
	t.Parallel()
	for keys, want := range map[string]string{
		"command: x, files: [scripts/*]":                                        `"scripts/*" matches a private key or an .env file: "scripts/id_backup" and "scripts/prod.env"`,
		"command: x, files: [scripts/*.env]":                                    `"scripts/*.env" matches a private key or an .env file: "scripts/prod.env"`,
		"command: x, files: [scripts/*, scripts/prod.env]":                      `"scripts/*" matches a private key or an .env file: "scripts/id_backup"`,
		"command: x, files: [scripts/*.sh]":                                     "",
		"command: x, files: [scripts/*, ./scripts/prod.env, scripts/id_backup]": "",
		"script: scripts/id_backup, files: [scripts/id*]":                       "",
	} {
		dirs := []string{directoryWith(t, filesWithSecrets(keys))}
		_, ofHost := Load(Sources{Dirs: dirs, Host: testHost{}})
		_, _, ofPack := Pack(dirs, Sources{})
		for _, diags := range []Diagnostics{ofHost, ofPack} {
			if want == "" {
				assert.Empty(t, diags, "diagnostics with %s", keys)
				continue
			}
			require.Len(t, diags.Errors(), 1, "errors with %s", keys)
			assert.Equal(t, want, diags[0].Message, "error with %s", keys)
		}
	}
}

func TestStoredVersionKeepsTheSecretsThatItsPatternsMatch(t *testing.T) {
	t.Parallel()
	cfg, diags := loadApplied(t, "", true, filesWithSecrets("command: x, files: [scripts/*]"))
	requireLoaded(t, cfg, diags)
	assert.True(t, cfg.Jobs[0].Enabled, "the job should be enabled")
	assert.Len(t, fileNames(cfg.Jobs[0]), 3, "files")
}

func TestMatchedSecretDisablesOnlyItsJobAtAStart(t *testing.T) {
	t.Parallel()
	dir := directoryWith(t, filesWithSecrets("command: x, files: [scripts/*]"))
	cfg, diags := Load(Sources{Dirs: []string{dir}, Host: testHost{}, Starting: true, Retain: true})
	requireLoaded(t, cfg, diags)
	assert.Contains(t, cfg.Jobs[0].DisabledReason, "matches a private key")
	assert.True(t, cfg.Jobs[1].Enabled, "the other job should be enabled")

	named := loadDirectory(t, directoryWith(t, filesWithSecrets("command: x, files: [scripts/*, scripts/prod.env, scripts/id_backup]")))
	assert.Equal(t, named.JobSetID, cfg.JobSetID, "the ID should be that of a node which runs the job")
	_, diags = cfg.Definitions()
	assert.Empty(t, diags, "diagnostics of the definitions that plan compares")
}

func TestLargeFilesDisableOnlyTheirJobs(t *testing.T) {
	t.Parallel()
	const mebibyte = 1 << 20
	for name, c := range map[string]struct {
		sizes map[string]int64
		want  string
	}{
		"too large by itself": {map[string]int64{"a/dump.sql": 17 * mebibyte},
			`cannot use "a/*.sql": the files add up to 17.1 MiB, and the limit is 16 MiB; the largest is "a/dump.sql" with 17 MiB`},
		"too large with the later job": {map[string]int64{"a/dump.sql": 15 * mebibyte, "b/data.sql": 2 * mebibyte},
			`the largest is "a/dump.sql" with 15 MiB`},
		"several that are too large together": {map[string]int64{"a/1.sql": 8 * mebibyte, "a/2.sql": 8 * mebibyte, "b/data.sql": 9 * mebibyte},
			`cannot use "a/*.sql": the files add up to 25.1 MiB`},
	} {
		t.Run(name, func(t *testing.T) {
			dir := directoryWith(t, map[string]string{
				"jobs.yaml": `jobs:
  - {name: a, schedule: manual, script: a/run.sh, files: [a/*.sql]}
  - {name: b, schedule: manual, script: b/run.sh, files: [b/*.sql]}
  - {name: same, schedule: manual, script: b/run.sh, files: [b/*]}`,
				"a/run.sh": "true", "b/run.sh": "true", "b/query.sql": "select 1",
			})
			for file, size := range c.sizes {
				require.NoError(t, os.WriteFile(filepath.Join(dir, file), nil, 0o600))
				require.NoError(t, os.Truncate(filepath.Join(dir, file), size))
			}
			cfg, diags := Load(Sources{Dirs: []string{dir}, Host: testHost{}, Starting: true})
			requireLoaded(t, cfg, diags)
			assert.Contains(t, cfg.Jobs[0].DisabledReason, c.want, "why the job with the large files is disabled")
			assert.Len(t, diags, 1, "diagnostics")
		})
	}
}

func TestLimitCountsScriptsAndTheFilesOfDefaults(t *testing.T) {
	t.Parallel()
	half := strings.Repeat("#", MaxBundleSize/2) + "\n"
	_, diags := Load(Sources{Host: testHost{}, Dirs: []string{directoryWith(t, map[string]string{
		"a.yaml": "defaults: {files: [data]}\njobs: [{name: a, schedule: manual, script: [run.sh, --all]}]", "data": half, "run.sh": half + "true",
	})}})
	wantProblem(t, diags.Errors(), `cannot use "run.sh": the files add up to 16.1 MiB`)
}

func TestErrorNamesTheLimitOfTheNumberOfFiles(t *testing.T) {
	t.Parallel()
	total := fileTotal{}.with(make([]sizedFile, MaxBundleFiles)...)
	require.NoError(t, total.check())
	err := total.with(sizedFile{}).check()
	require.ErrorIs(t, err, ErrBundleSize)
	assert.EqualError(t, err, "that makes 10001 files in all, and the limit is 10000")
}
