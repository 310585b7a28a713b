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

// cache keeps the problems of each job until something happens to the job or its host, or its verdict can change by
// itself.
type cache struct {
	viewChanges atomic.Uint64

	mu      sync.Mutex // guards the fields below
	setting setting
	filled  time.Time    // by the monotonic clock
	groups  []*jobGroup  // this node's group first, and then the other hosts' groups by name
	all     *health.List // of all jobs; it is replaced, and never changed
}

// setting has the facts that the verdicts of all jobs depend on.
type setting struct {
	clockSet, loaded  time.Time
	cutOff            string
	starting          bool
	quorate, conflict bool
	voters            health.Membership
	drained           []string
	leaseChanges      uint64 // counts the views of a lease backend
}

// jobGroup holds the jobs that this node has, or the own jobs of one other host.
type jobGroup struct {
	host  string // as in hostJob
	facts groupFacts
	jobs  []cachedJob
	next  time.Time // no verdict can change by itself before this time; zero until the group has been judged
}

// groupFacts has the facts that the verdicts of one jobGroup depend on, besides the setting.
type groupFacts struct {
	hosts             []health.Host // on which its jobs may run
	member, reachable bool

	// These are set only for the jobs that this node has.
	viewChanges uint64
	dispute     *health.Dispute
	settling    bool
}

type cachedJob struct {
	name   string
	checks health.JobChecks
	next   time.Time // health.Verdict.Next
	off    bool      // the job is switched off
	plain  bool      // the job is not running, is not in a chain, and has no condition
}

// ViewChanged tells the Inspector that the view of the cluster has changed.
func (in *Inspector) ViewChanged() { in.cache.viewChanges.Add(1) }

// cachedJobProblems returns the problems of the jobs of all hosts. The result must not be changed.
func (s *snapshot) cachedJobProblems() *health.List {
	c := &s.cache
	c.mu.Lock()
	defer c.mu.Unlock()
	s.updateCache()
	if c.all == nil {
		c.all = listOf(c.groups)
	}
	return c.all
}

// triageOtherHosts counts the visible jobs of the other hosts that are plain, and returns their other visible jobs.
func (s *snapshot) triageOtherHosts(visible func(job string) bool) (plain int, others []scheduler.JobStatus) {
	if s.local.Config().Cluster == nil {
		return 0, nil
	}
	c := &s.cache
	c.mu.Lock()
	defer c.mu.Unlock()
	s.updateCache()
	for _, group := range c.groups[1:] {
		for i := range group.jobs {
			switch job := &group.jobs[i]; {
			case !visible(job.name):
			case job.plain:
				plain++
			default:
				if status, exists := s.OnHost(group.host, job.name); exists {
					others = append(others, status)
				}
			}
		}
	}
	return plain, others
}

// activeJobsOf returns the names of another host's own jobs that are not switched off. It uses the cache if this snapshot
// has updated it, because decoding the jobs of many missing hosts is too slow for each poll.
func (s *snapshot) activeJobsOf(host string) (names []string) {
	if !s.cacheIsCurrent {
		for _, status := range s.jobsOf(host) {
			if !status.Job.SwitchedOff() {
				names = append(names, status.Job.Name)
			}
		}
		return names
	}

	c := &s.cache
	c.mu.Lock()
	defer c.mu.Unlock()
	i, found := slices.BinarySearchFunc(c.groups, host, func(g *jobGroup, host string) int { return cmp.Compare(g.host, host) })
	if !found {
		return nil
	}
	for _, job := range c.groups[i].jobs {
		if !job.off {
			names = append(names, job.name)
		}
	}
	return names
}

// updateCache judges the jobs whose verdicts may have changed. cache.mu is held.
func (s *snapshot) updateCache() {
	c := &s.cache
	s.cacheIsCurrent = true
	changed := newChangeSet(s.withPresentNames(s.cfg.History.TakeChangedJobs()))
	setting := s.setting()
	expired := time.Since(c.filled) >= cacheLife
	if expired || changed.lists[history.AllNodes] || !reflect.DeepEqual(setting, c.setting) {
		c.setting, c.filled = setting, time.Now()
		c.groups = nil
	}
	if c.groups == nil || len(changed.lists) > 0 {
		c.groups = s.regroup(c.groups, changed.lists)
		c.all = nil
	}

	for _, group := range c.groups {
		if s.updateGroup(group, changed) {
			c.all = nil
		}
	}
}

// withPresentNames adds the crontab entries whose former names have changed records.
func (s *snapshot) withPresentNames(changed map[history.HostJob]bool) map[history.HostJob]bool {
	for change := range maps.Clone(changed) {
		if name := s.cfg.History.PresentName(&history.Run{Job: change.Job}); name != "" {
			changed[history.HostJob{Node: change.Node, Job: name}] = true
		}
		for _, name := range s.cfg.History.EntriesNamed(change.Job) {
			changed[history.HostJob{Node: change.Node, Job: name}] = true
		}
	}
	return changed
}

// changeSet sorts the result of history.DB.TakeChangedJobs.
type changeSet struct {
	lists  map[string]bool            // the nodes whose lists of jobs may have changed
	byNode map[string]map[string]bool // the changed jobs of each node, and of history.AllNodes
	names  map[string]bool            // the changed jobs of any node
}

func newChangeSet(changed map[history.HostJob]bool) changeSet {
	set := changeSet{lists: make(map[string]bool), byNode: make(map[string]map[string]bool), names: make(map[string]bool)}
	for change := range changed {
		if change.Job == history.AllJobs {
			set.lists[change.Node] = true
			continue
		}
		if set.byNode[change.Node] == nil {
			set.byNode[change.Node] = make(map[string]bool)
		}
		set.byNode[change.Node][change.Job] = true
		set.names[change.Job] = true
	}
	return set
}

// regroup returns one group for this node, and one for each host with jobs of its own. It keeps the earlier groups of
// the hosts that have not changed. The other groups have not been judged yet.
func (s *snapshot) regroup(earlier []*jobGroup, changed map[string]bool) []*jobGroup {
	kept := make(map[string]*jobGroup)
	for _, group := range earlier {
		if !changed[cmp.Or(group.host, s.runs.Node)] {
			kept[group.host] = group
		}
	}
	hosts := append([]string{""}, slices.Sorted(maps.Keys(s.hostJobs()))...)
	return lists.Map(hosts, func(host string) *jobGroup { return cmp.Or(kept[host], &jobGroup{host: host}) })
}

// updateGroup judges the jobs of a group whose verdicts may have changed, and reports whether any has changed.
func (s *snapshot) updateGroup(group *jobGroup, changed changeSet) (differs bool) {
	facts := s.factsOf(group.host)
	if group.next.IsZero() || facts.settling || !reflect.DeepEqual(facts, group.facts) {
		*group = *s.evaluateGroup(group.host)
		group.facts = facts
		return true
	}

	here, everywhere := changed.byNode[group.host], changed.byNode[history.AllNodes]
	if group.host == "" {
		here = changed.names
	}
	if len(here)+len(everywhere) == 0 && s.now.Before(group.next) {
		return false
	}
	group.next = s.now.Add(cacheLife)
	for i := range group.jobs {
		old := &group.jobs[i]
		isCurrent := old.next.IsZero() || s.now.Before(old.next)
		if isCurrent && !here[old.name] && !everywhere[old.name] {
			group.next = timing.Earlier(group.next, cmp.Or(old.next, group.next))
			continue
		}
		group.next = s.now
		if status, ok := s.statusOf(hostJob{group.host, old.name}); ok {
			next := s.evaluateOne(status)
			differs = differs || !reflect.DeepEqual(next.checks, old.checks)
			*old = next
		}
	}
	return differs
}

func (s *snapshot) setting() setting {
	facts := setting{clockSet: s.clock.LastSet(), loaded: s.cfg.Loaded().At, cutOff: s.cutOff, starting: s.justStarted()}
	if s.view == nil {
		return facts
	}
	facts.quorate, facts.conflict = s.view.Quorate(), s.view.Conflict()
	facts.drained = s.view.State().Drained
	facts.voters = s.membership()
	facts.voters.Untrusted = lists.Map(facts.voters.Untrusted, s.steadyPartOf)
	if s.view.Lease() != nil {
		facts.leaseChanges = s.viewChanges
	}
	return facts
}

// factsOf returns the facts of the group with a jobGroup.host.
func (s *snapshot) factsOf(host string) groupFacts {
	if host == "" {
		settling := s.now.Sub(s.clock.Adjust(s.cfg.Loaded().At)) < loadSettles
		return groupFacts{hosts: lists.Map(s.hosts, s.steadyPartOf), viewChanges: s.viewChanges, dispute: s.dispute, settling: settling}
	}
	return groupFacts{hosts: lists.Map(s.otherHosts[host], s.steadyPartOf), member: s.isMember()(host), reachable: s.runs.Reachable(host)}
}

// steadyPartOf omits the facts about a host that change all the time, or do not concern jobs.
func (s *snapshot) steadyPartOf(host health.Host) health.Host {
	host.LastSeen = time.Time{}
	host.Report.Troubles = nil
	host.Report.Jobs = s.withoutWaits(host.Report.Jobs)
	return host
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

func listOf(groups []*jobGroup) *health.List {
	list := new(health.List)
	for _, group := range groups {
		for i := range group.jobs {
			list.AddJob(group.jobs[i].checks)
		}
	}
	return list
}

// evaluateAll judges the jobs of all hosts without the cache.
func (s *snapshot) evaluateAll() []*jobGroup {
	return lists.Map(s.regroup(nil, nil), func(group *jobGroup) *jobGroup { return s.evaluateGroup(group.host) })
}

func (s *snapshot) evaluateGroup(host string) *jobGroup {
	var jobs []scheduler.JobStatus
	if host == "" {
		jobs = s.OfThisNode()
	} else {
		jobs = s.jobsOf(host)
	}
	return &jobGroup{host: host, jobs: lists.Map(jobs, s.evaluateOne), next: s.now}
}

func (s *snapshot) evaluateOne(status scheduler.JobStatus) cachedJob {
	entry := s.briefJob(status)
	verdict := s.evaluateJob(&entry, &status)
	job := cachedJob{name: status.Job.Name, checks: verdict.Checks(), next: verdict.Next, off: status.Job.SwitchedOff()}
	job.plain = !entry.Running && !status.Chained && len(verdict.Health().Conditions) == 0
	return job
}
