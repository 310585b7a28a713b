package chaos

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
)

// With +hang, one run hangs while the later runs of its job succeed, as with a script that finds its lock taken and
// exits with 0. The success before that run soon leaves the recent history.

const lockingJob = "locking"

// jobWithLock returns a job of which only the first run hangs while the job is stuck.
func jobWithLock() job {
	const isStuck = "[ -e " + stuckFile + lockingJob + " ]"
	return job{
		Job:    judge.Job{Name: lockingJob, Period: 2 * time.Second, OnMissed: judge.RunAll, Locks: true},
		script: "if " + isStuck + " && mkdir lock 2>/dev/null; then while " + isStuck + "; do sleep 1; done; fi",
	}
}

// endsJobs reports whether a fault would end the hanging run, or wait for it.
func (s step) endsJobs() bool { return s.fault == judge.Stop || s.fault == judge.PowerOff }

// hangOneRun lets a run hang for a time, and then until it has been reported or the message is overdue.
func (r *run) hangOneRun(s step) {
	var look func()
	unmark := r.mark(stuckFile + lockingJob)
	look = func() {
		e := r.snapshot()
		e.To = now()
		hanging := e.LongRuns(lockingJob)
		if len(hanging) == 0 {
			r.t.Errorf("no run of the job %s has outlasted its grace period", lockingJob)
		}
		if slices.ContainsFunc(hanging, e.AwaitsReport) {
			r.schedule(now().Add(5*time.Second), look)
			return
		}
		unmark()
	}
	r.schedule(now().Add(s.length), look)
}

// longRuns returns the step of +hang. It comes after the first success of the job.
func (p planner) longRuns(duration time.Duration) []step {
	if !p.setup.hang || p.setup.MinGrace == 0 {
		return nil
	}
	return []step{{length: duration, fault: judge.LongRun}}
}
