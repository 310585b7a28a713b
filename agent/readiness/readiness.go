// Package readiness keeps track of the jobs that this node cannot start, for the election and for status.
package readiness

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/run"
)

const (
	// checkEvery is how often the files of the jobs are checked.
	checkEvery = 5 * time.Second
	// firstCheckLimit is how long a mount that hangs can delay a reload.
	firstCheckLimit = time.Second
)

// Monitor checks the needs of the jobs again and again. Its methods are safe for concurrent use.
type Monitor struct {
	Obstacle func(run.Spec) string // see scheduler.FindLacks
	Logger   hclog.Logger

	mu      sync.Mutex
	lacks   election.Lacks
	backend func(election.Lacks) // nil before Attach
	cancel  context.CancelFunc   // ends the checks of the present jobs; nil before Apply
}

// Attach passes the present result and all later ones to a backend, in place of the one before.
func (m *Monitor) Attach(backend func(election.Lacks)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.backend = backend
	backend(m.lacks)
}

// Apply replaces the jobs. It waits for their first check, so that the peers learn the result no later than the jobs.
func (m *Monitor) Apply(jobs []*scheduler.Job) {
	jobs = slices.DeleteFunc(slices.Clone(jobs), func(j *scheduler.Job) bool { return !j.PrefersReadyNodes() })
	ctx, cancel := context.WithCancel(context.Background())
	m.replaceChecks(cancel)

	checked := make(chan struct{})
	go func() {
		m.check(ctx, jobs)
		close(checked)
		for len(jobs) > 0 && timing.Sleep(ctx, checkEvery) == nil {
			m.check(ctx, jobs)
		}
	}()
	select {
	case <-checked:
	case <-time.After(firstCheckLimit):
	}
}

// Stop ends the checks. It does not wait for one in progress, which may hang on a mount and has no effect any more.
func (m *Monitor) Stop() { m.replaceChecks(nil) }

func (m *Monitor) replaceChecks(cancel context.CancelFunc) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.cancel != nil {
		m.cancel()
	}
	m.cancel = cancel
}

func (m *Monitor) check(ctx context.Context, jobs []*scheduler.Job) {
	lacks := scheduler.FindLacks(jobs, m.Obstacle)

	m.mu.Lock()
	defer m.mu.Unlock()
	if ctx.Err() != nil || maps.Equal(lacks, m.lacks) {
		return
	}
	for _, j := range jobs {
		switch reason := lacks[j.Name]; reason {
		case m.lacks[j.Name]:
		case "":
			m.Logger.Info("this node is ready for a job", "job", j.Name)
		default:
			m.Logger.Warn("this node is not ready for a job", "job", j.Name, "reason", reason)
		}
	}
	m.lacks = lacks
	if m.backend != nil {
		m.backend(lacks)
	}
}
