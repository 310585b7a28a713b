package config

import (
	"errors"
	"testing"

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
	if w := ds.Warnings(); cfg == nil || len(w) != 1 || w[0].Message != "cpuLimit has no effect here: no controller" {
		t.Fatal(ds)
	}
	if cfg.JobSetID != idOf(t, text) || cfg.Jobs[0].MemoryLimit != 3<<29 {
		t.Errorf("got %+v", cfg.Jobs[0])
	}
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
