package scheduler

import (
	"context"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// A run is written to disk before its process starts. After a crash, the next agent therefore knows every
// run that may have started: it adopts the process, or records the run as lost, and never starts it again.

// journalWait is how long a start waits for the disk at most. Jobs run even if it hangs or is full.
const journalWait = 5 * time.Second

// journalQueued passes the queued launches to the launchers, after one write for each batch. It unlocks mu
// meanwhile.
func (d *Dispatcher) journalQueued() {
	for len(d.unjournaled) > 0 {
		n := len(d.unjournaled)
		batch := d.unjournaled[:n:n] // it stays queued, so that enqueue starts no second goroutine
		runs, shortest, longest := make([]history.Run, n), journalWait, time.Duration(0)
		for i, l := range batch {
			job, wait := d.jobOf(l), journalWait
			if l.expires(job) {
				wait = min(wait, deadline(job, l.at).Sub(d.now())/2)
			}
			runs[i], shortest, longest = l.startRecord(job, d.node(), d.now()), min(shortest, wait), max(longest, wait)
		}
		recordsDue, urgent := d.recordsDue, time.After(shortest)
		d.unlocked(func() {
			d.journal(longest, runs...)
			if recordsDue != nil { // admit must know the pauses of the other nodes
				select {
				case <-recordsDue.Done():
				case <-urgent:
				}
			}
		})
		for _, l := range batch {
			d.launch(l)
		}
		d.unjournaled = d.unjournaled[n:]
	}
	d.unjournaled = nil
}

// journal waits until runs that are about to start are on disk, but not longer than limit. mu is not held.
func (d *Dispatcher) journal(limit time.Duration, runs ...history.Run) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	if err := d.cfg.History.AddStarting(ctx, runs); err != nil {
		d.log.Warn("starting jobs that are not on disk yet: a crash now could repeat them", "jobs", len(runs), "error", err)
	}
}

// startRecord returns the record of a run in progress.
func (l *launch) startRecord(job *Job, node string, at time.Time) history.Run {
	r := l.record(node)
	r.StartedAt, r.Token, r.Uses = at, l.token, job.Uses
	return r
}
