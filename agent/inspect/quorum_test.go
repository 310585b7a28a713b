package inspect

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// fixedView is a cluster whose view never changes.
type fixedView struct {
	Cluster
	view *election.View
}

func (c fixedView) State() (*election.View, error) { return c.view, nil }

// inspectorOn returns the inspector of node a, which has the Leader job backup and a view of a lease.
func inspectorOn(t *testing.T, lease election.Lease) *Inspector {
	cfg, diags := config.Load(config.Sources{Inline: []config.Inline{{Name: "a.yaml", Text: "jobs: [{name: backup, schedule: '@hourly', command: 'true'}]"}}})
	require.NotNil(t, cfg, "configuration: %v", diags)
	cfg.Cluster = &config.Cluster{ElectLeader: true}

	db := history.NewMemory()
	records := archive.Open(archive.Config{Recent: db})
	t.Cleanup(func() { assert.NoError(t, records.Close()) })
	dispatcher, err := scheduler.NewDispatcher(scheduler.DispatcherConfig{Node: "a", Runner: scheduler.ProcessRunner{}, History: db})
	require.NoError(t, err)
	dispatcher.Apply(scheduler.Plan{Jobs: cfg.Jobs, InCluster: true, Elect: true})

	return New(Config{
		Clock: wallclock.New(nil), Node: func() string { return "a" }, Current: func() *config.Config { return cfg },
		Loaded: func() LoadStatus { return LoadStatus{} }, Preflight: func(string) string { return "" },
		Dispatcher: dispatcher, History: db, Archive: records,
		Cluster: fixedView{view: election.NewView(election.State{NodeName: "a", Lease: &lease})}, Members: roster.New(roster.Config{}),
	})
}

// The other nodes may have repaired the firing since this node last heard from them.
func TestRepairIsReadyOnlyWithAQuorum(t *testing.T) {
	for name, hasQuorum := range map[string]bool{"with a quorum": true, "without a quorum": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				in := inspectorOn(t, election.Lease{Fresh: hasQuorum})
				synctest.Sleep(time.Hour)
				firing := time.Now()
				require.NoError(t, in.cfg.History.AddRun(history.Run{
					ID: "1", Job: "backup", Node: "a", Firing: firing, StartedAt: firing, FinishedAt: firing, Outcome: history.Failure, ExitCode: new(1),
				}))
				synctest.Sleep(time.Minute)

				plan, err := in.RepairPlan(t.Context(), RepairQuery{Sees: func(string) bool { return true }})
				require.NoError(t, err)
				require.Len(t, plan.Work, 1, "work in the plan")
				assert.Equal(t, hasQuorum, plan.Work[0].State == api.RepairReady, "whether the repair is ready: %+v", plan.Work[0])
			})
		})
	}
}
