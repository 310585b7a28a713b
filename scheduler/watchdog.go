package scheduler

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/run"
)

// A start hangs if the program or the directory is on a file system that does not respond. After slowStart, another launcher
// takes over the queue. After hungStart, further starts of that job fail, because each would occupy a thread.
const slowStart, hungStart = 250 * time.Millisecond, 10 * time.Second

const startHangsText = "an earlier start of this job still hangs: is its program or directory on a mount that does not respond?"

// pendingStart is a call of Runner.Start that has not returned.
type pendingStart struct {
	inst     *instance
	since    time.Time
	launcher bool // the caller counts as a launcher
	abort    run.Abort
}

// hangs reports whether further starts of a job must fail.
func (s *supervisor) hangs(job string) bool {
	return slices.ContainsFunc(s.pending, func(p *pendingStart) bool { return p.inst.job.Name == job && time.Since(p.since) >= hungStart })
}

// watch adds a pending start. All of them share one timer, because few are slow.
func (s *supervisor) watch(p *pendingStart) {
	if s.pending = append(s.pending, p); !s.watching {
		s.watching = true
		time.AfterFunc(s.patience, s.checkStarts)
	}
}

// checkStarts replaces the launchers of slow starts, and ends those that were cancelled or have timed out. mu is not held.
func (s *supervisor) checkStarts() {
	d, next := s.d, s.patience
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, p := range s.pending {
		inst, age := p.inst, time.Since(p.since)
		if age < s.patience {
			next = min(next, s.patience-age)
			continue
		}
		if p.launcher {
			p.launcher = false
			d.spawn(s.launchQueued)
		}
		timedOut := inst.job.ExecutionTimeout > 0 && age >= inst.job.ExecutionTimeout
		if !timedOut && inst.ctx.Err() == nil {
			continue
		}
		if process := p.abort.Try(p.since, timedOut); process != nil {
			d.workers.Go(func() {
				s.started(inst, process, d.now().Add(-age))
				s.finish(inst)
			})
		}
	}
	if s.watching = len(s.pending) > 0; s.watching {
		time.AfterFunc(next, s.checkStarts)
	}
}
