package readiness

import (
	"context"
	"slices"
	"sync"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// Preflight finds what the scheduled jobs lack when they are loaded, so that status can show it before their first run.
// Unlike a Monitor, it checks a job only until that is ready, so an agent without such a problem polls no files. Its
// methods are safe for concurrent use.
type Preflight struct {
	Obstacle func(run.Spec) string // see scheduler.FindLacks

	mu     sync.Mutex
	lacks  election.Lacks
	cancel context.CancelFunc // ends the checks of the present jobs; nil before Apply
}

// Apply replaces the jobs. It does not wait for their check, which may hang on a mount.
func (p *Preflight) Apply(jobs []*jobspec.Job) {
	ctx, cancel := context.WithCancel(context.Background())
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cancel != nil {
		p.cancel()
	}
	p.cancel = cancel
	unscheduled := func(j *jobspec.Job) bool {
		return !j.Enabled || j.Excluded || len(j.After) > 0 || !j.Schedule.Timed()
	}
	go p.checkUntilReady(ctx, slices.DeleteFunc(slices.Clone(jobs), unscheduled))
}

// Stop ends the checks, without waiting for one in progress.
func (p *Preflight) Stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cancel != nil {
		p.cancel()
	}
}

// Lack returns why a job has been unable to start since it was loaded, or "".
func (p *Preflight) Lack(job string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lacks[job]
}

func (p *Preflight) checkUntilReady(ctx context.Context, jobs []*jobspec.Job) {
	for {
		lacks := scheduler.FindLacks(jobs, p.Obstacle)
		p.publish(ctx, lacks)
		jobs = slices.DeleteFunc(jobs, func(j *jobspec.Job) bool { return lacks[j.Name] == "" })
		if len(jobs) == 0 || timing.Sleep(ctx, checkEvery) != nil {
			return
		}
	}
}

// publish stores a result, unless its jobs have been replaced.
func (p *Preflight) publish(ctx context.Context, lacks election.Lacks) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if ctx.Err() == nil {
		p.lacks = lacks
	}
}
