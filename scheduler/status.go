package scheduler

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// RetryStatus describes a pending retry.
type RetryStatus struct {
	Attempt  int       // number of the coming attempt, from 2
	Firing   time.Time // zero: none
	At       time.Time // when it is or was due
	Deferred string    // why it was deferred, "" if it was not
}

// OwedStatus describes a job's owed firings.
type OwedStatus struct {
	Count       int64
	First, Last time.Time
	Waits       string // for what the next one waits; "" if it is about to start
}

// JobStatus is the current state of a job.
type JobStatus struct {
	Job       *Job
	Chained   bool // it is part of a chain
	Running   bool
	Instances int       // running, or about to start
	PIDs      []int     // of instances whose process exists, oldest first
	NextAt    time.Time // coming firing, also while running; zero: none
	LastRun   *history.Run
	Retry     *RetryStatus
	Owed      *OwedStatus    // nil: nothing is owed
	Awaiting  []Awaited      // the rounds that wait for its approval
	Waiting   string         // for which slot of a shared limit a start waits; "": none does
	WaitsFor  []string       // the unreachable nodes whose runs hold it or its chain up
	Pause     *history.Pause // in force now
	Late      []string       // limits of the SLA that are passed
	Blocked   bool           // by Job.OnlyIfLastSucceeded

	// StateError says why the stored state of its chain cannot be read or written, which stops that chain.
	StateError string

	// Delay is how long after NextAt the job starts, because of the splay of its chain.
	Delay time.Duration
	// Host is set if this describes a Local job of another node, and names that node.
	Host string

	Chain      string // the name of its chain's first job, or its own
	Retries    int    // that wait, whichever node owns them
	OpenRounds int    // rounds with several jobs in which it has not started
}

// statusChunk is the number of jobs read per lock acquisition, so that readers do not delay a tick.
const statusChunk = 256

// Jobs returns every job in configuration order.
func (d *Dispatcher) Jobs() []JobStatus {
	d.mu.Lock()
	entries := d.plan.jobs // replaced as a whole by a reload
	d.mu.Unlock()
	jobs := make([]JobStatus, 0, len(entries))
	for chunk := range slices.Chunk(entries, statusChunk) {
		d.mu.Lock()
		var r *rounds
		for _, e := range chunk {
			if e.job != nil && e.chain != nil { // else it was removed meanwhile
				if r == nil || r.jobChain != e.chain {
					r = d.plan.rounds(e.chain)
				}
				jobs = append(jobs, r.status(e))
			}
		}
		d.mu.Unlock()
	}
	for i := range jobs {
		d.completeStatus(&jobs[i])
	}
	return jobs
}

// Job returns one job.
func (d *Dispatcher) Job(name string) (JobStatus, bool) {
	d.mu.Lock()
	e := d.plan.configured(name)
	if e == nil || e.chain == nil {
		d.mu.Unlock()
		return JobStatus{}, false
	}
	s := d.plan.rounds(e.chain).status(e)
	d.mu.Unlock()
	d.completeStatus(&s)
	return s, true
}

// completeStatus adds what the history and the alarms know. mu is not held.
func (d *Dispatcher) completeStatus(s *JobStatus) {
	if last, ok := d.history.LastRun(s.Job.Name); ok {
		s.LastRun = new(last) // &last would allocate for a job without runs too
	}
	if d.cfg.Late != nil && s.Job.SLA != (SLA{}) {
		s.Late = d.cfg.Late(s.Job.Name)
	}
}

// status returns a job's status without LastRun and Late.
func (r *rounds) status(e *entry) JobStatus {
	s := JobStatus{
		Job: e.job, Chained: e.chained(), Running: len(e.instances) > 0, Instances: len(e.instances), NextAt: e.next,
		Retry: r.retry(e), Owed: r.owed(e), Awaiting: r.awaiting(e), Waiting: r.d.runs.slotWait(e), Pause: r.d.roles.pauseOf(e.name),
	}
	s.Chain, s.Blocked = r.name, r.d.roles.haltedByFailure(e, &r.state)
	s.StateError = r.d.stores.stateError(e)
	s.Delay = r.delayOn(r.d.node())
	if s.Delay > 0 && !s.NextAt.IsZero() { // the newest firing may be in its delay
		s.NextAt = e.job.Schedule.Next(r.d.now().Add(-s.Delay), e.job.Location)
	}
	s.WaitsFor = r.stranded(e, s.Waiting != "")
	for _, round := range r.state.Rounds {
		switch w := round.Of(e.name); {
		case w == nil || w.Phase != core.Waiting:
		case w.Attempt > 1:
			s.Retries++
		case len(round.Work) > 1:
			s.OpenRounds++
		}
	}
	for _, inst := range e.instances {
		if inst.process != nil {
			if pid := inst.process.PID(); pid != 0 {
				s.PIDs = append(s.PIDs, pid)
			}
		}
	}
	if !s.NextAt.IsZero() && r.state.Progress.Timetable == r.table.Sum { // after the clock was set back, that may be later
		s.NextAt = timing.Later(s.NextAt, timeOf(r.state.Progress.Next))
	}
	return s
}

// Decisions returns the outcomes of the job's recent firings, oldest first.
func (d *Dispatcher) Decisions(name string) []Decided {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.plan.entries[name]
	if e == nil {
		return nil
	}
	return slices.Clone(e.decided.rows)
}
