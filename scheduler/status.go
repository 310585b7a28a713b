package scheduler

import (
	"math"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/display"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// JobStatus is the current state of a job.
type JobStatus struct {
	Job        *jobspec.Job
	Chained    bool // The job is part of a chain.
	Running    bool
	ActiveRuns int       // ActiveRuns counts the runs that are running or about to start.
	PIDs       []int     // PIDs lists the processes of the runs that have one, oldest first.
	NextAt     time.Time // NextAt is the next firing, even while the job is running. It is zero if there is none.
	LastRun    *history.Run
	Retry      *RetryStatus
	Owed       *OwedStatus // Owed describes the firings that must still run, or is nil.
	Awaiting   []Awaited   // These rounds wait for the job to be approved.
	Waiting    string      // Waiting describes the slot that the job is waiting for, if any.
	WaitsFor   []string    // Runs on these unreachable nodes block the job or its chain.
	Grants     []Grant
	Pause      *history.Pause // Pause is the active pause, or nil.
	Late       []string       // These SLA limits are exceeded.
	Blocked    bool           // Job.OnlyIfLastSucceeded prevents the job from starting.

	// StateError says why the stored state of its chain cannot be read or written, which stops that chain.
	StateError string

	// Delay is how long after NextAt the job starts, because of the splay of its chain.
	Delay time.Duration
	// Host names the node that the job belongs to, if it is a Local job of another node.
	Host string
	// ExemptOnHost is set if that node lists the job in health.except.
	ExemptOnHost bool

	// Lineage is set for an entry of a machine's crontab, and for a renamed job.
	history.Lineage

	Chain      string // Chain is the name of the chain's first job, which may be this job.
	Retries    int    // Retries counts the pending retries on all nodes.
	OpenRounds int    // OpenRounds counts the rounds with several jobs in which this job has not started.
}

// statusChunk is the number of jobs read per lock acquisition, so that readers do not delay a tick.
const statusChunk = 256

// Jobs returns every job in configuration order.
func (d *Dispatcher) Jobs() []JobStatus {
	d.mu.Lock()
	entries := d.plan.jobs // A reload replaces the slice instead of changing it.
	d.mu.Unlock()
	jobs := make([]JobStatus, 0, len(entries))
	for chunk := range slices.Chunk(entries, statusChunk) {
		d.mu.Lock()
		jobs = d.appendStatuses(jobs, chunk...)
		d.mu.Unlock()
	}
	for i := range jobs {
		d.completeStatus(&jobs[i])
	}
	return jobs
}

// OwnedJobs counts the enabled Leader and PreferLeader jobs by their owners. It counts only the jobs that pass the filter.
func (d *Dispatcher) OwnedJobs(filter func(job string) bool) map[string]int {
	d.mu.Lock()
	defer d.mu.Unlock()
	counts := make(map[string]int)
	for _, e := range d.plan.jobs {
		runsCommand := !e.job.SwitchedOff() && !e.job.Approval
		if owner := e.owner.Owner; owner != "" && runsCommand && filter(e.name) {
			counts[owner]++
		}
	}
	return counts
}

// Job returns one job.
func (d *Dispatcher) Job(name string) (JobStatus, bool) {
	d.mu.Lock()
	e := d.plan.configured(name)
	if e == nil || e.chain == nil {
		d.mu.Unlock()
		return JobStatus{}, false
	}
	s := d.appendStatuses(nil, e)[0]
	d.mu.Unlock()
	d.completeStatus(&s)
	return s, true
}

// lastRun returns JobStatus.LastRun. An entry of a crontab among the configuration files may have it under an earlier name.
func (d *Dispatcher) lastRun(s *JobStatus) (last *history.Run) {
	isOwn := func(run *history.Run) bool { return s.Has(s.Job.Name, history.Record{Run: run}) }
	if run, ok := d.history.LastRun(s.Job.Name); ok && isOwn(&run) && len(s.EntryNames) <= 1 {
		return &run
	}
	for _, name := range s.EntryNames {
		for _, run := range d.history.RecentRunRefs(name, math.MaxInt) {
			if isOwn(run) && (last == nil || run.FinishedAt.After(last.FinishedAt)) {
				last = new(*run)
			}
		}
	}
	return last
}

// completeStatus adds LastRun, Lineage and Late. mu is not held.
func (d *Dispatcher) completeStatus(s *JobStatus) {
	if s.Job.Entry != nil || !d.history.Names().IsEmpty() {
		s.Lineage = d.history.LineageOf(s.Job.Name)
	}
	s.LastRun = d.lastRun(s)
	if d.cfg.Late != nil && s.Job.SLA != (jobspec.SLA{}) {
		s.Late = d.cfg.Late(s.Job.Name)
	}
}

// appendStatuses adds the statuses of jobs to a list, without LastRun and Late.
func (d *Dispatcher) appendStatuses(list []JobStatus, jobs ...*trackedJob) []JobStatus {
	var open *openRounds
	var shown *display.Chain // This is built on demand, because most chains are idle.
	var grants map[core.JobID][]Grant
	for _, e := range jobs {
		if e.job == nil || e.chain == nil { // The job was removed meanwhile.
			continue
		}
		if open == nil || open.chain != e.chain {
			open = d.plan.openRounds(e.chain)
			shown = nil
			grants = d.roles.grantsOfOtherNodes(open)
		}
		s := d.inspector.status(open, e)
		s.Grants = grants[e.id]
		s.StateError = d.stores.stateError(e)
		if len(open.Rounds) > 0 || queuesFirings(e.job) {
			if shown == nil {
				shown = d.inspector.showRounds(open)
			}
			s.addWaitingWork(shown)
		}
		list = append(list, s)
	}
	return list
}

func (s *JobStatus) addWaitingWork(shown *display.Chain) {
	name := s.Job.Name
	s.Retry = shown.Retry(name)
	s.Owed = shown.Owed(name)
	s.Waiting = shown.SlotWait(name)
	s.WaitsFor = shown.Stranded(name)
	s.Retries, s.OpenRounds = shown.CountWaiting(name)
}

// status returns the parts of a job's status that do not require package display.
func (v *inspector) status(open *openRounds, e *trackedJob) JobStatus {
	s := JobStatus{
		Job: e.job, Chain: e.chain.name, Chained: e.chained(),
		Running: len(e.activeRuns) > 0, ActiveRuns: len(e.activeRuns), PIDs: e.processIDs(),
		NextAt: e.next, Delay: e.chain.splay,
		Awaiting: v.awaiting(open, e), Pause: v.roles.pauseOf(e.name), Blocked: v.roles.haltedByFailure(e, &open.State),
	}
	if s.Delay > 0 && !s.NextAt.IsZero() { // The latest firing may still be waiting for its splay delay.
		s.NextAt = e.job.Schedule.Next(v.now().Add(-s.Delay), e.job.Location)
	}
	if !s.NextAt.IsZero() && open.Progress.Follows(e.chain.table) { // The state may be ahead if the clock was set back.
		s.NextAt = timing.Later(s.NextAt, timeOf(open.Progress.Next))
	}
	return s
}
