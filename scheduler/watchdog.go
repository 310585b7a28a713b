package scheduler

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/run"
)

// A start hangs if the program or the directory is on a file system that does not respond.
const (
	// slowStart is the time after which another launcher takes over the queue, and the start can be aborted.
	slowStart = 250 * time.Millisecond
	// handoverStart is the time after which a start is aborted if a handover waits for it.
	handoverStart = 3 * time.Second
	// hungStart is how long a slow start may go on before further starts of that job fail, because each would occupy a thread.
	hungStart = 10 * time.Second
)

const startHangsText = "an earlier start of this job still hangs: is its program or directory on a mount that does not respond?"

// pendingStart is a call of Runner.Start.
type pendingStart struct {
	active    *activeRun
	since     time.Time
	limit     time.Duration // limit is the time limit of the part, or 0.
	cancelled <-chan struct{}
	abort     chan error    // See run.Spec.Abort.
	returned  chan struct{} // returned is closed when the call has returned.

	// mu guards the following fields.
	// slowSince is when the watchdog noticed the start. Unlike since, it does not precede a freeze of the agent.
	slowSince time.Time
	launcher  bool    // The caller counts as a launcher.
	process   Process // process is the result. It is nil until the caller has locked mu again.
}

// over reports whether a start no longer occupies a thread.
func (p *pendingStart) over() bool {
	if process, ok := p.process.(*run.Process); ok {
		return !process.Blocked()
	}
	return p.process != nil
}

// hangs reports whether an earlier start of the job has been stuck for at least hungStart.
func (s *supervisor) hangs(job string) bool {
	s.pending = slices.DeleteFunc(s.pending, (*pendingStart).over)
	return slices.ContainsFunc(s.pending, func(p *pendingStart) bool {
		return p.active.job.Name == job && time.Since(p.slowSince) >= hungStart
	})
}

// startWatched starts the process of a run and records the start. It reports whether the calling
// goroutine is still a launcher; markSlow replaces a launcher whose start is slow. It releases mu temporarily.
func (s *supervisor) startWatched(active *activeRun, launcher bool) bool {
	p := &pendingStart{active: active, since: time.Now(), abort: make(chan error, 1), returned: make(chan struct{}), launcher: launcher}
	part := active.part()
	p.limit, p.cancelled = active.job.ForPart(part).ExecutionTimeout, active.contextOfPart().Done()
	blocked := s.hangs(active.job.Name)
	watchdog := time.AfterFunc(s.patience, func() {
		s.markSlow(p)
		p.abort <- p.awaitAbort(s.detach)
	})
	defer watchdog.Stop()

	var process Process
	s.mu.unlocked(func() {
		if path := active.createValueFile(s.runHost()); path != "" {
			s.mu.Lock()
			active.record.OutputFile = path
			s.mu.Unlock()
		}
		if active.parts != nil {
			s.storeParts(active)
		}
		active.acquireFiles(s.cfg.Files)
		at := s.now()
		spec := s.specOf(active, at)
		spec.Abort = p.abort
		if blocked {
			spec.Refusal = startHangsText
		}
		if inContainer := active.enterContainer(s.containers, &spec); inContainer != nil {
			s.mu.Lock()
			active.container = inContainer
			s.mu.Unlock()
		}
		process = s.cfg.Runner.Start(spec)
		close(p.returned)
		s.recordStart(active, process, at)
	})
	p.process = process
	return p.launcher
}

// markSlow adds a slow start to s.pending, and starts a new launcher so that the queue keeps moving. mu is not
// held.
func (s *supervisor) markSlow(p *pendingStart) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.process != nil {
		return
	}
	p.slowSince = time.Now()
	s.pending = append(s.pending, p)
	if p.launcher {
		p.launcher = false
		s.spawn(s.launchQueued)
	}
}

// awaitAbort waits for a reason to abort a slow start. It returns nil if the start returns first. mu is not held.
func (p *pendingStart) awaitAbort(handover <-chan struct{}) error {
	var timeout, handoverLimit <-chan time.Time
	if p.limit > 0 {
		timeout = time.After(p.limit - time.Since(p.since))
	}
	for {
		select {
		case <-p.returned:
			return nil
		case <-timeout:
			return context.DeadlineExceeded
		case <-p.cancelled:
			return context.Canceled
		case <-handoverLimit:
			return context.Canceled
		case <-handover:
			handover = nil
			handoverLimit = time.After(handoverStart - time.Since(p.since))
		}
	}
}
