package config

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// directoryWith returns a new directory with files, by their names with slashes.
func directoryWith(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// compared returns what a plan compares of some definitions.
func compared(t *testing.T, list []Definition, diags Diagnostics) (lines []string) {
	t.Helper()
	require.Empty(t, diags.Errors(), "errors in the definitions")
	for _, d := range list {
		for _, s := range d.Settings {
			if sum := s.Sum("salt"); sum != "" {
				s.Text = sum
			}
			lines = append(lines, d.Job.Name+" "+s.Key+" "+s.Text)
		}
	}
	return lines
}

func TestDefinitionsIgnoreSpelling(t *testing.T) {
	t.Parallel()
	define := func(name, text string) []string {
		list, diags := Define(Sources{Inline: []Inline{{name, text}}})
		return compared(t, list, diags)
	}
	yaml := define("a.yaml", `
defaults: {captureStdout: yes}
jobs:
  - {name: a, command: x, schedule: "@daily", concurrencyPolicy: Allow, executionTimeout: 60.0, nodes: [p, q], environment: [{key: A, value: b}]}
`)
	hcl := define("a.hcl", `
job "a" {
  command = "x"
  schedule = "0 0 * * *"
  capture_stdout = true
  execution_timeout = 60
  nodes = ["q", "p"]
  environment = { A = "b" }
}
`)
	if !slices.Equal(yaml, hcl) || len(yaml) != 6 {
		t.Errorf("YAML: %q\nHCL:  %q", yaml, hcl)
	}
}

// For some keys, the built-in value has another effect if it is written.
func TestDefinitionsShowWrittenDefaults(t *testing.T) {
	t.Parallel()
	for keys, want := range map[string]string{
		"startingDeadline: 30": "a startingDeadline 30s",
		"onFailure: {report: {mail: {from: a@b, to: c@d, validate_certs: yes}}}": "a onFailure.report.mail.validate_certs true",
	} {
		list, diags := Define(Sources{Inline: []Inline{{"a.yaml", "jobs: [{name: a, command: x, schedule: '@daily', " + keys + "}]"}}})
		if got := compared(t, list, diags); !slices.Contains(got, want) {
			t.Errorf("%q is missing in %q", want, got)
		}
	}
}

func TestDefinitionsMaskSecrets(t *testing.T) {
	t.Parallel()
	list, diags := Define(Sources{Inline: []Inline{{"a.yaml", `
jobs:
  - name: a
    command: [curl, "https://me:hunter2@example.com/"]
    schedule: "@daily"
    environment: [{key: A, value: hunter2}]
    onFailure:
      report:
        webhook: {url: {value: "https://example.com/hunter2"}, headers: {X-Any: hunter2}}
        sentry: {dsn: {value: "https://hunter2@example.com/1"}, extra: {password: hunter2}}
`}}})
	compared(t, list, diags)
	secrets := 0
	for _, s := range list[0].Settings {
		assert.NotContains(t, s.Text, "hunter2", "value of %s", s.Key)
		if s.Secret {
			assert.NotEqual(t, s.Sum("a"), s.Sum("b"), "the sum of %s should depend on the salt", s.Key)
			secrets++
		}
	}
	if secrets != 6 {
		t.Errorf("%d secrets, want 6: %v", secrets, list[0].Settings)
	}
}

func TestDefineDoesNotLookAtTheMachine(t *testing.T) {
	t.Parallel()
	_, diags := Define(Sources{Inline: []Inline{{"a.yaml", `
web: {listen: ["https://127.0.0.1:1"], authToken: {fromFile: /does/not/exist}}
jobs:
  - {name: a, command: x, schedule: "@daily", user: no-such-user, env_file: /does/not/exist, memoryLimit: 1G, onMissed: run-all,
     environment: [{key: A, fromEnvVar: NO_SUCH_VARIABLE}], onFailure: {report: {slack: {url: {fromFile: /does/not/exist}}}}}
  - {name: b, command: x, schedule: "@daily", nodes: [elsewhere]}
`}}})
	assert.Empty(t, diags, "diagnostics")
}

// The definitions are those in effect, whatever has happened to the files since.
func TestDefinitionsOutliveTheFiles(t *testing.T) {
	t.Parallel()
	dir := directoryWith(t, map[string]string{
		"a.yaml":     "include: [sub/d.yaml]\njobs: [{name: a, command: x, schedule: '@daily', except: days.txt}]",
		"sub/d.yaml": "defaults: {captureStdout: true}", "days.txt": "2099-12-25\n", "c.crontab": "@daily y\n",
	})
	sources := Sources{Dirs: []string{dir}, Retain: true}
	list, diags := Define(sources)
	want := compared(t, list, diags)
	cfg, diags := Load(sources)
	requireLoaded(t, cfg, diags)
	if err := os.WriteFile(filepath.Join(dir, "days.txt"), []byte("2099-12-24\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if list, diags = Define(sources); slices.Equal(compared(t, list, diags), want) {
		t.Error("another date in the except file makes no difference")
	}
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if list, diags = cfg.Definitions(); !slices.Equal(compared(t, list, diags), want) {
		t.Errorf("got %q, want %q", compared(t, list, diags), want)
	}
}

func TestDefinitionFindsAppliedAndOwnJobs(t *testing.T) {
	t.Parallel()
	dir := directoryWith(t, map[string]string{
		"host.yaml": "dataDir: /data\napply: {signers: signers}\njobs: [{name: own, command: x, schedule: manual}]", "signers": "",
	})
	applied := &Bundle{Version: 7, Name: "version-7", Files: map[string][]byte{"a.crontab": []byte("@daily x\n")}}
	cfg, diags := Load(Sources{Dirs: []string{dir}, Retain: true, Applied: func(string) (*Bundle, error) { return applied, nil }})
	requireLoaded(t, cfg, diags)
	for i, want := range []Origin{{filepath.Join(dir, "host.yaml"), 3}, {filepath.Join("version-7", "a.crontab"), 1}} {
		name := cfg.Jobs[i].Name
		d, ok := cfg.Definition(name)
		require.True(t, ok, "job %s should have a definition", name)
		assert.Equal(t, want, d.Origin, "origin of job %s", name)
		assert.Equal(t, "x", d.Settings[0].Text, "command of job %s", name)
	}
}
