package deploy

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/describe"
	"github.com/yacron2/yacron2/api"
)

// jobsDir returns a new directory with one file of jobs.
func jobsDir(t *testing.T, text string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "jobs.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestPlanShowsDroppedBacklog(t *testing.T) {
	define := func(keys string) []config.Definition {
		jobs, diags := config.Define(config.Sources{Dirs: []string{jobsDir(t, "jobs: [{name: a, command: x, "+keys+"}]")}})
		require.Empty(t, diags.Errors(), "errors in %s", keys)
		return jobs
	}
	before := describe.Definition(define("schedule: '@daily', onMissed: run-all")[0], noon, "", true)
	before.Backlog = 5
	for keys, want := range map[string]int64{
		"schedule: '@hourly', onMissed: run-all":                0,
		"schedule: '@daily', onMissed: run-once":                4,
		"schedule: '@daily'":                                    5,
		"schedule: '@daily', onMissed: run-all, enabled: false": 5,
	} {
		if got := compareJobs(&api.Definitions{Now: api.At(noon), Jobs: []api.Definition{before}}, define(keys)).Jobs[0].Dropped.Backlog; got != want {
			t.Errorf("%s: drops %d firings, want %d", keys, got, want)
		}
	}
}
