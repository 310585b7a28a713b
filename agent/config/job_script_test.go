package config

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// scriptFiles returns a directory in which a job of an included file has a script and further files.
func scriptFiles() map[string]string {
	return map[string]string{
		"main.yaml":             "include: [team/jobs.yaml]",
		"team/jobs.yaml":        "jobs: [{name: a, schedule: '@daily', script: [run.py, --full], files: [pkg/*, ../sql/q.sql]}]",
		"team/run.py":           "#! /usr/bin/env -S python3 -u \nprint(1)\n",
		"team/pkg/__init__.py":  "",
		"team/pkg/.hidden":      "not matched",
		"team/pkg/cache/x.pyc":  "in a directory",
		"sql/q.sql":             "select 1",
		"sql/not-mentioned.sql": "select 2",
	}
}

func fileNames(j *jobspec.Job) []string {
	return lists.Map(j.Files.All(), func(f *jobfiles.File) string { return f.Name })
}

func loadDirectory(t *testing.T, dir string) *Config {
	t.Helper()
	cfg, diags := Load(Sources{Dirs: []string{dir}, Host: testHost{}, Retain: true})
	requireLoaded(t, cfg, diags)
	return cfg
}

func TestJobHasTheSameFilesHoweverItIsLoaded(t *testing.T) {
	t.Parallel()
	dir := directoryWith(t, scriptFiles())
	names := []string{"sql/q.sql", "team/pkg/__init__.py", "team/run.py"}
	host := loadDirectory(t, dir)
	job := host.Jobs[0]
	require.Equal(t, names, fileNames(job), "files")
	assert.Equal(t, "team", job.Files.Dir, "directory of the job")
	assert.Equal(t, &jobspec.Script{Name: "team/run.py", Interpreter: []string{"/usr/bin/env", "-S python3 -u"}}, job.Script, "script")

	b, packed, diags := Pack([]string{dir}, Sources{})
	require.Empty(t, diags, "diagnostics of Pack")
	assert.ElementsMatch(t, append(names, "main.yaml", "team/jobs.yaml"), slices.Collect(maps.Keys(b.Files)), "packed files")
	stored, diags := b.Define(Sources{})
	require.Empty(t, diags, "diagnostics of the stored version")
	require.NoError(t, os.RemoveAll(filepath.Join(dir, "team")))
	retained, diags := host.Definitions()
	require.Empty(t, diags, "diagnostics of the retained files")
	for source, jobs := range map[string][]Definition{"packed": packed, "stored": stored, "retained": retained} {
		assert.Equal(t, job.Files.Sum, jobs[0].Job.Files.Sum, "sum of the %s files", source)
	}
}

func TestContentsCountForTheJobSetID(t *testing.T) {
	t.Parallel()
	original := loadDirectory(t, directoryWith(t, scriptFiles()))
	before, _ := original.Definition("a")
	for name, want := range map[string][]string{
		"team/run.py":           {"files.team/run.py"},
		"sql/q.sql":             {"files.sql/q.sql"},
		"team/pkg/new.py":       {"files.team/pkg/new.py"},
		"sql/not-mentioned.sql": nil,
	} {
		files := scriptFiles()
		files[name] += "#"
		cfg := loadDirectory(t, directoryWith(t, files))
		assert.Equal(t, want == nil, cfg.JobSetID == original.JobSetID, "whether the ID stays after a change of %s", name)
		after, _ := cfg.Definition("a")
		assert.Equal(t, want, ChangedSettings(before, after), "changed settings after a change of %s", name)
	}
}

func TestFamilySharesItsScript(t *testing.T) {
	t.Parallel()
	jobs := loadDirectory(t, directoryWith(t, map[string]string{
		"a.yaml": "jobs: [{name: a, schedule: '@daily', forEach: {SITE: [x, y]}, script: [a.sh, --site=$SITE]}]", "a.sh": "true",
	})).Jobs
	assert.Equal(t, []string{"a.sh", "--site=y"}, jobs[1].Command.Argv, "arguments")
	assert.Same(t, jobs[0].Files, jobs[1].Files, "files of both jobs")
}

func TestUnusableScriptsAndFiles(t *testing.T) {
	t.Parallel()
	dir := directoryWith(t, map[string]string{
		"ok.sh": "true", "crlf.sh": "#!/bin/sh\r\ntrue\r\n", "bom.sh": "\ufeff#!/bin/sh\n", "utf16.sh": "\xff\xfe#\x00!\x00",
		"cr.sh": "# note\rfalse\r", "late": "\n#!/usr/bin/python3\n", "bare.py": "print(1)\n",
		"empty.sh": "\n", "program": "\x7fELF\x00", "lib/.hidden": "", "large": strings.Repeat("x", MaxBundleSize+1),
	})
	require.NoError(t, os.Symlink(filepath.Join(directoryWith(t, map[string]string{"x": "x"}), "x"), filepath.Join(dir, "link")))
	for keys, want := range map[string]string{
		"script: missing.sh":            `cannot use "missing.sh": no such file or directory`,
		"script: ok.sh --full":          "write its arguments as a list",
		"script: ../ok.sh":              "it is not within the configuration directory",
		"script: " + dir + "/ok.sh":     "it is not within the configuration directory",
		"script: link":                  "it is a symbolic link whose target",
		"script: crlf.sh":               "has Windows line endings",
		"script: bom.sh":                "begins with a byte order mark",
		"script: utf16.sh":              "begins with a byte order mark",
		"script: cr.sh":                 "has carriage returns as line endings",
		"script: late":                  "does not begin with a complete #! line",
		"script: bare.py":               "such as #!/usr/bin/env python3",
		"script: bare.py, shell: bash":  "has no #! line",
		"script: empty.sh":              "is empty",
		"script: program":               "is a binary file",
		"script: []":                    "the path of the script is empty",
		"script: ok.sh, command: x":     "cannot have both command and script",
		"command: x, files: lib":        "such as lib/*",
		"command: x, files: [lib/*]":    `no file matches "lib/*"`,
		"command: x, files: [../*]":     "it is not within the configuration directory",
		"command: x, files: [lib/**/a]": "** is not supported; use one * for each directory level",
		"command: x, files: ['[*']":     "syntax error in pattern; ",
		"command: x, files: [large]":    `add up to 16.1 MiB, and the limit is 16 MiB; the largest is "large"`,
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, "a.yaml"), []byte("jobs: [{name: a, schedule: '@daily', "+keys+"}]"), 0o600))
		_, ofHost := Load(Sources{Dirs: []string{dir}, Host: testHost{}})
		_, _, ofPack := Pack([]string{dir}, Sources{})
		for _, diags := range []Diagnostics{ofHost, ofPack} {
			require.Len(t, diags.Errors(), 1, "errors with %s: %v", keys, diags)
			assert.Contains(t, diags[0].Message+"; "+diags[0].Hint, want, "error with %s", keys)
			assert.Equal(t, strings.Contains(keys, "**"), strings.Contains(diags[0].Hint, "use one *"), "whether %s gets the hint for **", keys)
		}
	}
}

func TestEachJobWithABadPatternGetsItsOwnError(t *testing.T) {
	t.Parallel()
	_, diags := Load(Sources{Host: testHost{}, Dirs: []string{directoryWith(t, map[string]string{
		"a.yaml": "jobs:\n- {name: a, schedule: manual, command: x, files: [lib/*]}\n- {name: b, schedule: manual, command: x, files: [lib/*]}",
	})}})
	require.Len(t, diags, 2, "diagnostics")
	assert.Equal(t, []int{2, 3}, []int{diags[0].Line, diags[1].Line}, "lines of the errors")
}

func TestShellCanNameTheInterpreter(t *testing.T) {
	t.Parallel()
	cfg := loadDirectory(t, directoryWith(t, map[string]string{
		"a.yaml": "jobs: [{name: a, schedule: '@daily', script: a.py, shell: python3}]", "a.py": "print(1)",
	}))
	argv, _ := cfg.Jobs[0].ScriptArgv("a.py", nil)
	assert.Equal(t, []string{"python3", "a.py"}, argv)
}

func TestShellLibraryFromWindowsCausesAWarning(t *testing.T) {
	t.Parallel()
	_, diags := Load(Sources{Host: testHost{}, Dirs: []string{directoryWith(t, map[string]string{
		"a.yaml": "jobs: [{name: a, schedule: '@daily', script: a.bat, files: [lib.sh, data.csv]}]",
		"a.bat":  "echo\r\n", "lib.sh": "true\r\n", "data.csv": "a,b\r\n",
	})}})
	require.Len(t, diags, 1, "diagnostics")
	assert.Equal(t, `the shell script "lib.sh" has Windows line endings`, diags.Warnings()[0].Message)
}

func TestMissingScriptDisablesOnlyItsJobAtAStart(t *testing.T) {
	t.Parallel()
	dir := directoryWith(t, map[string]string{"a.yaml": "jobs: [{name: a, schedule: '@daily', script: a.sh}, {name: b, schedule: '@daily', command: x}]"})
	cfg, diags := Load(Sources{Dirs: []string{dir}, Host: testHost{}, Starting: true})
	requireLoaded(t, cfg, diags)
	assert.Contains(t, cfg.Jobs[0].DisabledReason, `cannot use "a.sh"`)
	assert.True(t, cfg.Jobs[1].Enabled, "the other job should be enabled")
	assert.Contains(t, cfg.Files, filepath.Join(dir, "a.sh"), "watched files")
}

func TestRelativeProgramInTheAppliedDirectoryIsRefused(t *testing.T) {
	t.Parallel()
	for keys, isRefused := range map[string]bool{
		"command: ./scripts/dump.sh --all":                     true,
		"command: [scripts/dump.sh]":                           true,
		`command: "set -u\nA=1 exec './scripts/dump.sh'"`:      true,
		"command: ./scripts/dump.sh, workingDirectory: /srv/a": false,
		"command: cd /srv/a && ./scripts/dump.sh":              false,
		"command: ./scripts/other.sh":                          false,
		"command: echo scripts/dump.sh":                        false,
	} {
		files := map[string]string{"a.yaml": "jobs: [{name: a, schedule: '@daily', " + keys + "}]", "scripts/dump.sh": "true"}
		_, _, diags := Pack([]string{directoryWith(t, files)}, Sources{})
		require.Equal(t, isRefused, diags.HasErrors(), "whether %s is refused: %v", keys, diags)
		if isRefused {
			assert.Contains(t, diags[0].Hint, "script: scripts/dump.sh", "hint for %s", keys)
			cfg, diags := loadApplied(t, "", true, files)
			requireLoaded(t, cfg, diags)
		}
	}
}

func TestPackTreatsDirectoriesAsOne(t *testing.T) {
	t.Parallel()
	shared := map[string]string{
		"b.yaml": "include: [_site.yaml]\njobs: [{name: b, schedule: '@daily', script: run.sh, files: [sql/*]}]",
		"run.sh": "true", "sql/all.sql": "1",
	}
	site := map[string]string{"a.yaml": "jobs: [{name: a, schedule: '@daily', command: x}]", "_site.yaml": "project: p", "sql/site.sql": "2"}
	both := maps.Clone(shared)
	maps.Copy(both, site)
	want, _, diags := Pack([]string{directoryWith(t, both)}, Sources{})
	require.Empty(t, diags, "diagnostics of one directory")
	got, jobs, diags := Pack([]string{directoryWith(t, shared), directoryWith(t, site)}, Sources{})
	require.Empty(t, diags, "diagnostics of two directories")
	assert.Equal(t, want.Files, got.Files, "packed files")
	assert.Equal(t, "a", jobs[0].Job.Name, "first job")

	for name := range both {
		again := directoryWith(t, map[string]string{name: both[name]})
		_, _, diags := Pack([]string{directoryWith(t, shared), directoryWith(t, site), again}, Sources{})
		wantProblem(t, diags, filepath.Join(again, name)+" has the same path")
	}
}
