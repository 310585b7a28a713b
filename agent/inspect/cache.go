package inspect

import (
	"maps"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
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

// cache keeps the problems of each job until something happens to the job, or one of its deadlines passes.
type cache struct {
	viewChanges atomic.Uint64

	mu      sync.Mutex // guards the fields below
	setting setting
	filled  time.Time // by the monotonic clock
	jobs    []cachedJob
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
	problems health.JobProblems
	until    time.Time // when the job must be judged again
}

// ViewChanged tells the Inspector that the view of the cluster has changed.
func (in *Inspector) ViewChanged() { in.cache.viewChanges.Add(1) }

// cachedJobProblems returns the problems of the jobs of all hosts. The result must not be changed.
func (s *survey) cachedJobProblems() *health.List {
	c := &s.cache
	c.mu.Lock()
	defer c.mu.Unlock()
	changed := s.cfg.History.TakeChangedJobs()
	setting := s.setting()
	expired := time.Since(c.filled) >= cacheLife
	if expired || changed[history.AllJobs] || setting.settling || !reflect.DeepEqual(setting, c.setting) {
		c.setting, c.filled = setting, time.Now()
		c.jobs = s.judgeAll()
		c.all = listOf(c.jobs)
		return c.all
	}

	differs := false
	for i := range c.jobs {
		old := &c.jobs[i]
		if !changed[old.name] && s.now.Before(old.until) {
			continue
		}
		if status, ok := s.statusOf(old.hostJob); ok {
			next := s.judgeOne(status)
			differs = differs || !reflect.DeepEqual(next.problems, old.problems)
			*old = next
		}
	}
	if differs {
		c.all = listOf(c.jobs)
	}
	return c.all
}

func (s *survey) setting() setting {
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
func (s *survey) withoutWaits(jobs map[string]health.JobReport) map[string]health.JobReport {
	jobs = maps.Clone(jobs)
	for name, job := range jobs {
		if job.Outstanding != nil {
			job.IsOverdue = job.Outstanding.IsOverdue(s.local.Config().Health.MinGrace)
			job.Outstanding = &health.Outstanding{Firing: job.Outstanding.Firing, Cause: job.Outstanding.Cause}
			jobs[name] = job
		}
	}
	return jobs
}

func (s *survey) statusOf(job hostJob) (scheduler.JobStatus, bool) {
	if job.host != "" {
		return s.OnHost(job.host, job.name)
	}
	return s.cfg.Dispatcher.Job(job.name)
}

func listOf(jobs []cachedJob) *health.List {
	list := new(health.List)
	for i := range jobs {
		list.AddJob(jobs[i].problems)
	}
	return list
}

func (s *survey) judgeAll() []cachedJob {
	return lists.Map(append(s.OfThisNode(), s.OfOtherHosts()...), s.judgeOne)
}

func (s *survey) judgeOne(status scheduler.JobStatus) cachedJob {
	s.graceRuns = false
	job := s.briefJob(status)
	problems := s.judge(&job, &status).Problems()
	for i := range problems.Open {
		if p := &problems.Open[i]; p.RunID != "" {
			p.LastLines = s.LastErrors(p.Job, p.RunID)
		}
	}
	entry := cachedJob{hostJob: hostJob{status.Host, status.Job.Name}, problems: problems}
	mayBecomeOverdue := s.graceRuns && len(problems.Open) == 0
	if isAtRest(&job, &status) && !problems.Transient && !mayBecomeOverdue {
		entry.until = s.nextDeadline(&status)
	}
	return entry
}

// isAtRest reports whether a job has no work in progress and no sla, either of which can change its verdict at any time.
func isAtRest(job *api.Job, status *scheduler.JobStatus) bool {
	hasWork := job.Running || len(job.RunningOn) > 0 || status.Retries > 0 || status.OpenRounds > 0 || status.Owed != nil || status.Waiting != ""
	return !hasWork && status.Job.SLA == scheduler.SLA{}
}

// nextDeadline returns when a job's next firing becomes due, or when its previous firing must have a record.
func (s *survey) nextDeadline(status *scheduler.JobStatus) time.Time {
	job, deadline := status.Job, s.now.Add(cacheLife)
	for _, lag := range []time.Duration{status.Delay, status.Delay + job.StartingDeadline + health.RecordDelay} {
		if firing := job.Schedule.Next(s.now.Add(-lag), job.Location); !firing.IsZero() {
			deadline = timing.Earlier(deadline, firing.Add(lag))
		}
	}
	if p := status.Pause; p != nil && !p.Until.IsZero() {
		deadline = timing.Earlier(deadline, p.Until)
	}
	return deadline
}
