package config

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/run/cgroup"
)

type hostWithoutCgroups struct{ testHost }

func (hostWithoutCgroups) CheckLimits(cgroup.Limits) error { return errors.New("no cgroup") }

// ignoredParts returns the file and the key of each diagnostic that becomes a problem of the node.
func ignoredParts(ds Diagnostics) (parts []string) {
	for _, d := range ds {
		if d.Ignored {
			parts = append(parts, filepath.Base(d.File)+" "+d.Key)
		}
	}
	return parts
}

func TestUnenforcedMemoryLimitIsAProblem(t *testing.T) {
	const disabled = `
defaults: {memoryLimit: 64M, cpuLimit: 1}
jobs:
  - {name: a, command: x, schedule: "@daily", enabled: false}
`
	_, ds := loadFiles(t, hostWithoutCgroups{}, yamlFile(disabled))
	assert.Empty(t, ignoredParts(ds), "without a job that can run")
	_, ds = loadFiles(t, hostWithoutCgroups{}, yamlFile(disabled+`  - {name: b, command: x, schedule: "@daily"}`))
	assert.Equal(t, []string{"a.yaml memoryLimit"}, ignoredParts(ds))
}

func TestSkippedJobFileIsAProblem(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"a.yaml":        "include: [included.YAML]",
		"included.YAML": "jobs: []",
		"x.YAML":        "jobs: []",
		"nightly":       "0 3 * * * backup\n",
		"README":        "The jobs of this host.\n",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	cfg, ds := Load(Sources{Dirs: []string{dir}, Host: testHost{}})
	requireLoaded(t, cfg, ds)
	assert.Equal(t, []string{"nightly ", "x.YAML "}, ignoredParts(ds))
}
