//go:build unix

package config

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/scheduler/jobspec"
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

func TestStartingAgentRefusesWritableFile(t *testing.T) {
	for name, text := range map[string]string{
		"web":      "web: {listen: ['http://127.0.0.1:0'], authToken: {value: added}}\n",
		"cluster":  "cluster: {backend: etcd, etcd: {endpoints: ['http://127.0.0.1:1']}}\n",
		"logging":  "logging: {level: debug}\n",
		"jobs":     fileWithJob("open"),
		"defaults": "defaults: {onMiss: {report: {shell: {command: x}}}}\n",
		"include":  "include: [_missing.yaml]\n",
		"emptied":  "", // It may have contained the cluster section.
	} {
		for _, file := range []string{"listed.yaml", "_included.yaml"} {
			t.Run(name+" in "+file, func(t *testing.T) {
				files := map[string]string{"safe.yaml": fileWithJob("safe") + "include: [_included.yaml]\n", "_included.yaml": ""}
				files[file] = text
				dir := reachableDirectory(t, files, map[string]fs.FileMode{"conf/" + file: 0o666})
				cfg, diags := Load(Sources{Dirs: []string{dir}, Host: testHost{root: true}, Starting: true})
				assert.Nil(t, cfg, "configuration")
				errs, path := diags.Errors(), filepath.Join(dir, file)
				require.Len(t, errs, 1, "errors")
				assert.Contains(t, errs[0].Message, path, "message")
				assert.Contains(t, errs[0].Hint, "chmod o-w "+path, "hint")
			})
		}
	}
}

func TestWritableEnvFileStopsOnlyItsJob(t *testing.T) {
	testutil.Root(t)
	dir := reachableDirectory(t, map[string]string{
		"a.yaml": fileWithJob("a"), "b.yaml": "jobs: [{name: b, command: x, schedule: '@daily', env_file: b.env}]", "b.env": "A=b",
	}, map[string]fs.FileMode{"conf/b.env": 0o666})
	cfg, diags := Load(Sources{Dirs: []string{dir}, Host: testHost{root: true}, Starting: true})
	requireLoaded(t, cfg, diags)
	assert.True(t, jobNamed(t, cfg, "a").Enabled, "the other job should be enabled")
	assert.Contains(t, jobNamed(t, cfg, "b").DisabledReason, "chmod o-w "+filepath.Join(dir, "b.env"), "why the job is disabled")
}

func TestRootDoesNotUseWritableCredentials(t *testing.T) {
	testutil.Root(t)
	for name, c := range map[string]struct {
		modes   map[string]fs.FileMode
		refused bool
	}{
		"private":          {nil, false},
		"file":             {map[string]fs.FileMode{"conf/secret": 0o666}, true},
		"directory":        {map[string]fs.FileMode{"conf": 0o777}, true},
		"sticky directory": {map[string]fs.FileMode{"conf": 0o777 | fs.ModeSticky}, false},
	} {
		link := filepath.Join(t.TempDir(), "link")
		require.NoError(t, os.Symlink(filepath.Join(reachableDirectory(t, map[string]string{"secret": "x"}, c.modes), "secret"), link))
		_, tokenErr := Secret{FromFile: link}.Resolve()
		_, keyErr := readfile.Credential(link)
		_, variableErr := new(jobspec.Job).ReadVariable(link)
		for use, err := range map[string]error{"token": tokenErr, "key": keyErr, "variable": variableErr} {
			assert.Equal(t, c.refused, err != nil, "%s: refusal of a %s, with the error %v", name, use, err)
		}
	}
}
