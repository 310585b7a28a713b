package inspect

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

const (
	// cacheLife is how long a verdict is reused at most. It covers the facts that change without an event, such as a
	// state that has become unreadable.
	cacheLife = 5 * time.Minute
	// loadSettles is how long after a reload all jobs are judged each time, because their files are still being checked.
	loadSettles = 15 * time.Second
)

// cache keeps the problems of each job until something happens to the job, or its verdict can change by itself.
type cache struct {
	viewChanges atomic.Uint64

	mu      sync.Mutex // guards the fields below
	setting setting
	filled  time.Time // by the monotonic clock
	jobs    []cachedJob
	next    time.Time    // no verdict can change by itself before this time
	all     *health.List // of all jobs; it is replaced, and never changed
}

// setting has the facts that the verdicts of all jobs depend on.
type setting struct {
	viewChanges        uint64
	clockSet, loaded   time.Time
	hosts              []health.Host
	dispute            *health.Dispute
	cutOff             string
	starting, settling bool
}

type cachedJob struct {
	hostJob
	checks health.JobChecks
	next   time.Time // health.Verdict.Next
}

// ViewChanged tells the Inspector that the view of the cluster has changed.
func (in *Inspector) ViewChanged() { in.cache.viewChanges.Add(1) }

// cachedJobProblems returns the problems of the jobs of all hosts. The result must not be changed.
func (s *snapshot) cachedJobProblems() *health.List {
	c := &s.cache
	c.mu.Lock()
	defer c.mu.Unlock()
	changed := s.cfg.History.TakeChangedJobs()
	setting := s.setting()
	expired := time.Since(c.filled) >= cacheLife
	if expired || changed[history.AllJobs] || setting.settling || !reflect.DeepEqual(setting, c.setting) {
		c.setting, c.filled = setting, time.Now()
		c.jobs, c.next = s.evaluateAll(), s.now
		c.all = listOf(c.jobs)
		return c.all
	}

	if len(changed) == 0 && s.now.Before(c.next) {
		return c.all
	}
	differs := false
	c.next = s.now.Add(cacheLife)
	for i := range c.jobs {
		old := &c.jobs[i]
		isCurrent := old.next.IsZero() || s.now.Before(old.next)
		if isCurrent && !changed[old.name] {
			c.next = timing.Earlier(c.next, cmp.Or(old.next, c.next))
			continue
		}
		c.next = s.now
		if status, ok := s.statusOf(old.hostJob); ok {
			next := s.evaluateOne(status)
			differs = differs || !reflect.DeepEqual(next.checks, old.checks)
			*old = next
		}
	}
	if differs {
		c.all = listOf(c.jobs)
	}
	return c.all
}

func (s *snapshot) setting() setting {
	hosts := slices.Clone(s.hosts)
	for i := range hosts {
		hosts[i].LastSeen = time.Time{}
		hosts[i].Report.Troubles = nil
		hosts[i].Report.Jobs = s.withoutWaits(hosts[i].Report.Jobs)
	}
	loaded := s.cfg.Loaded().At
	return setting{
		clockSet: s.clock.LastSet(), loaded: loaded, hosts: hosts, dispute: s.dispute, cutOff: s.cutOff,
		viewChanges: s.viewChanges, starting: s.justStarted(), settling: s.now.Sub(s.clock.Adjust(loaded)) < loadSettles,
	}
}

// withoutWaits returns a copy of a host's job reports in which each growing wait is reduced to whether it is too long.
func (s *snapshot) withoutWaits(jobs map[string]health.JobReport) map[string]health.JobReport {
	jobs = maps.Clone(jobs)
	for name, job := range jobs {
		if job.Outstanding != nil {
			job.IsOverdue = job.Outstanding.IsOverdue(s.local.Config().Health.MinGrace)
			job.Outstanding = &health.Outstanding{Firing: job.Outstanding.Firing, Cause: job.Outstanding.Cause}
		}
		job.LongRun = nil // A job with a run in progress is evaluated each time.
		jobs[name] = job
	}
	return jobs
}

func (s *snapshot) statusOf(job hostJob) (scheduler.JobStatus, bool) {
	if job.host != "" {
		return s.OnHost(job.host, job.name)
	}
	return s.cfg.Dispatcher.Job(job.name)
}

func listOf(jobs []cachedJob) *health.List {
	list := new(health.List)
	for i := range jobs {
		list.AddJob(jobs[i].checks)
	}
	return list
}

func (s *snapshot) evaluateAll() []cachedJob {
	return lists.Map(append(s.OfThisNode(), s.OfOtherHosts()...), s.evaluateOne)
}

func (s *snapshot) evaluateOne(status scheduler.JobStatus) cachedJob {
	entry := s.briefJob(status)
	verdict := s.evaluateJob(&entry, &status)
	job := cachedJob{hostJob: hostJob{status.Host, status.Job.Name}, checks: verdict.Checks(), next: verdict.Next}
	for _, check := range job.checks.Checks {
		if p := check.Problem; p != nil && p.RunID != "" {
			p.FirstLines, p.LastLines = s.cfg.History.ErrorLines(p.Job, p.RunID)
		}
	}
	return job
}
