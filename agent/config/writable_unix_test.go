//go:build unix

package config

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// reachableDirectory returns a directory with files that every account can reach, and gives some paths other modes.
func reachableDirectory(t *testing.T, files map[string]string, modes map[string]fs.FileMode) string {
	t.Helper()
	dir, err := os.MkdirTemp("/tmp", "writable") //nolint:usetesting // other accounts cannot reach t.TempDir
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	for _, path := range []string{dir, filepath.Join(dir, "conf")} {
		require.NoError(t, os.MkdirAll(path, 0o755))
		require.NoError(t, os.Chmod(path, 0o755))
	}
	for name, text := range files {
		require.NoError(t, os.WriteFile(filepath.Join(dir, "conf", name), []byte(text), 0o644))
	}
	for name, mode := range modes {
		require.NoError(t, os.Chmod(filepath.Join(dir, name), mode))
	}
	return filepath.Join(dir, "conf")
}

func fileWithJob(name string) string {
	return "jobs: [{name: " + name + ", command: x, schedule: '@daily'}]\n"
}

func TestRootRefusesWritableFile(t *testing.T) {
	for name, c := range map[string]struct {
		modes         map[string]fs.FileMode
		root, refused bool
	}{
		"private":            {nil, true, false},
		"file":               {map[string]fs.FileMode{"conf/a.yaml": 0o666}, true, true},
		"directory":          {map[string]fs.FileMode{"conf": 0o777}, true, true},
		"directory above":    {map[string]fs.FileMode{".": 0o777}, true, true},
		"out of reach":       {map[string]fs.FileMode{".": 0o700, "conf/a.yaml": 0o666}, true, false},
		"unprivileged agent": {map[string]fs.FileMode{"conf/a.yaml": 0o666}, false, false},
	} {
		dir := reachableDirectory(t, map[string]string{"a.yaml": fileWithJob("a")}, c.modes)
		_, diags := Load(Sources{Dirs: []string{dir}, Host: testHost{root: c.root}})
		assert.Equal(t, c.refused, diags.HasErrors(), "%s: refusal, with the diagnostics %v", name, diags)
	}
}

func TestRootRefusesFileThatWasAddedToAStickyDirectory(t *testing.T) {
	testutil.Root(t)
	dir := reachableDirectory(t, map[string]string{"a.yaml": fileWithJob("a")}, map[string]fs.FileMode{"conf": 0o777 | fs.ModeSticky})
	for owner, refused := range map[int]bool{0: false, 54321: true} {
		require.NoError(t, os.Chown(filepath.Join(dir, "a.yaml"), owner, -1))
		_, diags := Load(Sources{Dirs: []string{dir}, Host: testHost{root: true}})
		assert.Equal(t, refused, diags.HasErrors(), "refusal of a file of the account %d", owner)
	}
}

func TestStartingAgentRunsNothingFromWritableFile(t *testing.T) {
	files := map[string]string{
		"open.yaml":      fileWithJob("open") + "include: [_included.yaml]\nonProblem: {report: {shell: {command: x}}}\n",
		"_included.yaml": fileWithJob("included"),
		"heir.yaml":      fileWithJob("heir") + "include: [_defaults.yaml]\n",
		"_defaults.yaml": "defaults: {onMiss: {report: {shell: {command: x}}}}\n",
		"safe.yaml":      fileWithJob("safe"),
	}
	load := func(modes map[string]fs.FileMode) *Config {
		cfg, diags := Load(Sources{Dirs: []string{reachableDirectory(t, files, modes)}, Host: testHost{root: true}, Starting: true})
		require.NotNil(t, cfg, "the agent should start: %v", diags)
		return cfg
	}
	cfg := load(map[string]fs.FileMode{"conf/open.yaml": 0o666, "conf/_defaults.yaml": 0o666})
	enabled := map[string]bool{}
	for _, job := range cfg.Jobs {
		enabled[job.Name] = job.Enabled
	}
	assert.Equal(t, map[string]bool{"open": false, "included": false, "heir": false, "safe": true}, enabled, "enabled jobs")
	assert.Contains(t, cfg.OnProblem.Hooks.Shell.Refusal, "open.yaml", "refusal of the shell report")
	assert.Equal(t, load(nil).JobSetID, cfg.JobSetID, "job-set ID")
}

func TestWritableApplySectionDisablesAnAppliedShellReport(t *testing.T) {
	files := map[string]string{"a.yaml": "dataDir: /data\napply: {signers: signers}\n", "signers": ""}
	dir := reachableDirectory(t, files, map[string]fs.FileMode{"conf/a.yaml": 0o666})
	applied := &Bundle{Version: 1, Files: map[string][]byte{"a.yaml": []byte(shellAlert)}}
	cfg, diags := Load(Sources{Dirs: []string{dir}, Host: testHost{root: true}, Starting: true, Applied: func(string) (*Bundle, error) { return applied, nil }})
	require.NotNil(t, cfg, "%v", diags)
	assert.NotEmpty(t, cfg.OnProblem.Hooks.Shell.Refusal, "refusal of the shell report")
}
