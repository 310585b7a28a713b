//go:build unix

package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/jobfiles"
)

func TestReloadReadsALargeFileOnlyAfterAChange(t *testing.T) {
	t.Parallel()
	dir := directoryWith(t, map[string]string{
		"a.yaml": "jobs: [{name: a, schedule: '@daily', command: x, files: [data]}]", "data": strings.Repeat("a", 1<<20),
	})
	path, modified := filepath.Join(dir, "data"), time.Unix(1, 0)
	var cfg *Config
	reload := func() *jobfiles.File {
		var diags Diagnostics
		cfg, diags = Load(Sources{Dirs: []string{dir}, Host: testHost{}, Previous: cfg})
		requireLoaded(t, cfg, diags)
		return cfg.Jobs[0].Files.File("data")
	}
	require.NoError(t, os.Chtimes(path, modified, modified))
	first := reload()
	assert.Same(t, first, reload(), "file after a reload without changes")

	require.NoError(t, os.WriteFile(path+".new", []byte(strings.Repeat("b", 1<<20)), 0o600))
	require.NoError(t, os.Chtimes(path+".new", modified, modified))
	require.NoError(t, os.Rename(path+".new", path))
	assert.NotEqual(t, first.Sum, reload().Sum, "sum after a change that keeps the size and the time")
}

func TestRootRefusesAScriptThatAllCanChange(t *testing.T) {
	t.Parallel()
	dir, err := os.MkdirTemp("/tmp", "config") //nolint:usetesting // The parents of t.TempDir are private.
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	require.NoError(t, os.Chmod(dir, 0o755))
	require.NoError(t, os.WriteFile(dir+"/a.yaml", []byte("jobs: [{name: a, schedule: '@daily', script: a.sh}]"), 0o600))
	require.NoError(t, os.WriteFile(dir+"/a.sh", []byte("true"), 0o600))
	require.NoError(t, os.Chmod(dir+"/a.sh", 0o666))
	_, diags := Load(Sources{Dirs: []string{dir}, Host: testHost{root: true}})
	wantProblem(t, diags.Errors(), "every account on this machine can change "+dir+"/a.sh")
}
