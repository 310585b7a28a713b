// Package readiness finds the jobs that this node cannot start, for example because a program or an account is
// missing. [Monitor] checks repeatedly, so that the election can prefer another node, and so that this node takes
// over no retry that it cannot start. [Preflight] checks jobs when they are loaded, so that "yacron2 status" can show the
// problem before a run fails.
package readiness

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

const (
	// checkEvery is how often the files of the jobs are checked.
	checkEvery = 5 * time.Second
	// checkLimit is how long a mount that hangs can delay a reload, or the end of a run.
	checkLimit = time.Second
	// announceTime is how long the other nodes are given to learn of a changed result.
	announceTime = time.Second
)

// Monitor checks the needs of the jobs again and again. Its methods are safe for concurrent use.
type Monitor struct {
	Obstacle func(run.Spec) string // see scheduler.FindLacks
	Files    *jobfiles.Copies      // may be nil
	Logger   hclog.Logger

	mu        sync.Mutex
	lacks     election.Lacks
	announced election.Lacks       // the part of lacks that affects the election
	changed   time.Time            // when announced last changed
	backend   func(election.Lacks) // nil before Attach
	checks    checks
}

// checks belongs to the goroutine that checks the jobs of one configuration.
type checks struct {
	elected    map[string]bool           // the jobs whose owners depend on readiness
	stepsAfter map[string][]*jobspec.Job // by the name of the job that they follow
	requests   chan request
	cancel     context.CancelFunc // nil before Apply
}

// request asks for an immediate check of some jobs.
type request struct {
	jobs []*jobspec.Job
	done chan struct{}
}

// Attach passes the present result and all later ones to a backend, in place of the one before.
func (m *Monitor) Attach(backend func(election.Lacks)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.backend = backend
	backend(m.announced)
}

// Lacks reports whether this node cannot start a job, according to the last check.
func (m *Monitor) Lacks(job string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.lacks[job] != ""
}

// Apply replaces the jobs. It waits for their first check, so that the peers learn the result no later than the jobs.
func (m *Monitor) Apply(jobs []*jobspec.Job) {
	jobs = slices.DeleteFunc(slices.Clone(jobs), func(j *jobspec.Job) bool { return !j.PrefersReadyNodes() && !j.TakesRetriesHere() })
	ctx, cancel := context.WithCancel(context.Background())
	c := checks{elected: make(map[string]bool), stepsAfter: make(map[string][]*jobspec.Job), requests: make(chan request), cancel: cancel}
	for _, j := range jobs {
		c.elected[j.Name] = j.PrefersReadyNodes()
		for _, before := range j.After {
			c.stepsAfter[before] = append(c.stepsAfter[before], j)
		}
	}
	m.replaceChecks(c)

	checked := make(chan struct{})
	go func() {
		m.publish(ctx, jobs, m.findLacks(jobs))
		close(checked)
		if len(jobs) > 0 {
			m.keepChecking(ctx, jobs, c.requests)
		}
	}()
	select {
	case <-checked:
	case <-time.After(checkLimit):
	}
}

// CheckStepsAfter checks the steps that follow a job whose run has just ended, because that run may have created their
// files. If the result has changed, it waits for the other nodes to learn of it. Otherwise a node with files left over
// from an earlier round would appear to be the only one that is ready, and would take the step.
func (m *Monitor) CheckStepsAfter(job string) {
	m.mu.Lock()
	q := request{jobs: m.checks.stepsAfter[job], done: make(chan struct{})}
	requests, hasPeers := m.checks.requests, m.backend != nil
	m.mu.Unlock()
	if len(q.jobs) == 0 || !hasPeers {
		return
	}

	limit := time.After(checkLimit)
	select {
	case requests <- q:
	case <-limit:
		return
	}
	select {
	case <-q.done:
	case <-limit:
		return
	}

	m.mu.Lock()
	announced := m.changed.Add(announceTime)
	m.mu.Unlock()
	<-time.After(time.Until(announced))
}

// Stop ends the checks. It does not wait for one in progress, which may hang on a mount and has no effect any more.
func (m *Monitor) Stop() { m.replaceChecks(checks{}) }

func (m *Monitor) replaceChecks(next checks) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.checks.cancel != nil {
		m.checks.cancel()
	}
	m.checks = next
}

func (m *Monitor) keepChecking(ctx context.Context, jobs []*jobspec.Job, requests <-chan request) {
	ticker := time.NewTicker(checkEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			m.publish(ctx, jobs, m.findLacks(jobs))
		case q := <-requests:
			m.publish(ctx, q.jobs, m.lacksAfterChecking(q.jobs))
			close(q.done)
		}
	}
}

func (m *Monitor) findLacks(jobs []*jobspec.Job) election.Lacks {
	lacks := scheduler.FindLacks(jobs, m.Obstacle)
	for _, j := range jobs {
		if reason := j.CopyFailure(m.Files); reason != "" {
			lacks[j.Name] = reason
		}
	}
	return lacks
}

// lacksAfterChecking checks some of the jobs, and returns the result together with the previous one of all other jobs.
func (m *Monitor) lacksAfterChecking(jobs []*jobspec.Job) election.Lacks {
	lacks := make(election.Lacks)
	m.mu.Lock()
	maps.Copy(lacks, m.lacks)
	m.mu.Unlock()
	for _, j := range jobs {
		delete(lacks, j.Name)
	}
	maps.Copy(lacks, m.findLacks(jobs))
	return lacks
}

// publish stores a result and logs what has changed for the checked jobs, unless these have been replaced.
func (m *Monitor) publish(ctx context.Context, jobs []*jobspec.Job, lacks election.Lacks) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if ctx.Err() != nil {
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

	announced := maps.Clone(lacks)
	maps.DeleteFunc(announced, func(job, _ string) bool { return !m.checks.elected[job] })
	if maps.Equal(announced, m.announced) {
		return
	}
	m.announced, m.changed = announced, time.Now()
	if m.backend != nil {
		m.backend(announced)
	}
}
