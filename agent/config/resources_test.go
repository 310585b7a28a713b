package config

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/run/cgroup"
)

type hostWithoutCPUController struct{ testHost }

func (hostWithoutCPUController) CheckLimits(l cgroup.Limits) error {
	if l.CPU > 0 {
		return errors.New("no controller")
	}
	return nil
}

func TestUnavailableLimitIsReported(t *testing.T) {
	text := oneJob(plainJob + ", memoryLimit: 1.5GiB, cpuLimit: 2")
	cfg, ds := loadFiles(t, hostWithoutCPUController{}, yamlFile(text))
	requireLoaded(t, cfg, ds)
	require.Len(t, ds.Warnings(), 1, "warnings")
	require.Equal(t, "cpuLimit has no effect here: no controller", ds.Warnings()[0].Message, "text of the warning")
	assert.Equal(t, idOf(t, text), cfg.JobSetID, "the job-set ID should not depend on the host's controllers")
	assert.Equal(t, int64(3<<29), cfg.Jobs[0].MemoryLimit, "memoryLimit")
}

func TestPriority(t *testing.T) {
	cfg := mustLoad(t, testHost{}, yamlFile(`
defaults: {priority: idle}
jobs:
  - {name: a, command: x, schedule: "@daily"}
  - {name: b, command: x, schedule: "@daily", nice: 3}
  - {name: c, command: x, schedule: "@daily", priority: normal}
dags: [{name: d, tasks: [{id: t, command: x, priority: high}]}]
`))
	for i, want := range []int{19, 3, 0, -10} {
		if j := cfg.Jobs[i]; j.Nice != want {
			t.Errorf("%s: nice %d, want %d", j.Name, j.Nice, want)
		}
	}
}

func TestTooLargeSizeNamesTheUpperLimit(t *testing.T) {
	_, ds := loadFiles(t, testHost{}, yamlFile(oneJob(plainJob+", memoryLimit: 8388608T")))
	assert.ErrorContains(t, ds, "memoryLimit must be less than 8388608T")
	cfg, ds := loadFiles(t, testHost{}, yamlFile(oneJob(plainJob+", memoryLimit: 8388607T")))
	requireLoaded(t, cfg, ds)
}
