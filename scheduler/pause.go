package scheduler

import (
	"context"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// pausedNow returns the pause that keeps a job from firing now, if there is one. A pause
// holds on this node: no other node runs what it skips here. It does not end runs
// and does not prevent manual starts.
func (d *Dispatcher) pausedNow(name string, now time.Time) (Decided, bool) {
	p, ok := d.cfg.History.Pause(name)
	if !ok || !p.Active(now) {
		return Decided{}, false
	}
	return skip(CodePaused, PauseText(p)), true
}

// skipPaused skips a firing that a pause keeps from running.
func (d *Dispatcher) skipPaused(f *firing, now time.Time) bool {
	v, paused := d.pausedNow(f.entry.name, now)
	if !paused {
		v, paused = pausedThen, d.dueInPause(f)
	}
	if paused {
		d.record(f, v)
	}
	return paused
}

var pausedThen = skip(CodePaused, "the job was paused when it was due")

// pausedPeriods returns the periods whose firings must never run, also if this node hears of the pause only
// after its end. A pause of this node alone does not count for a job that another node may own. Steps wait
// for the end of a pause instead.
func (d *Dispatcher) pausedPeriods(job *Job) []history.Span {
	if job.step() {
		return nil
	}
	periods := d.cfg.History.PausedPeriods(job.Name)
	if p, ok := d.cfg.History.Pause(job.Name); ok && !p.Everywhere && !d.needsClaim(job) {
		periods = append(periods, p.Period())
	}
	return periods
}

// dueInPause reports whether a firing was due during a pause.
func (d *Dispatcher) dueInPause(f *firing) bool {
	return f.count == 0 && firingSet(d.pausedPeriods(f.entry.lastJob)).has(f.at)
}

// unpaused returns the firings of a list that were not due during a pause.
func (d *Dispatcher) unpaused(job *Job, list firingSet) firingSet {
	for _, s := range d.pausedPeriods(job) {
		list = list.without(job, s.First, s.Last)
	}
	return list
}

// pausesWait is how long starts wait for the pauses of other nodes at most.
const pausesWait = 2 * time.Second

// awaitRecords makes starts wait for the records of the other nodes, after this node has started or was cut
// off from them. They may have paused a job meanwhile.
func (d *Dispatcher) awaitRecords() {
	if d.recordsDue == nil {
		d.recordsDue, d.recordsCame = context.WithTimeout(d.ctx, pausesWait)
	}
}

// reviewRecords ends that wait if it can, and returns how long the loop may sleep.
func (d *Dispatcher) reviewRecords() (again time.Duration) {
	if d.recordsDue == nil {
		return clockCheckWatched
	}
	if d.recordsDue.Err() == nil && d.view != nil && !(d.view.Settled() && d.synced) {
		return pausesWait / 100
	}
	d.recordsCame()
	d.recordsDue, d.recheck = nil, true
	return clockCheckWatched
}

// NotStoredError says that a pause or its end is in effect, but was not stored: a restart
// undoes it.
type NotStoredError struct{ Err error }

func (e *NotStoredError) Error() string { return "not stored: " + e.Err.Error() }

// Unwrap returns the error of the history.
func (e *NotStoredError) Unwrap() error { return e.Err }

// PauseJob keeps a job from firing on this node, in place of an earlier pause. It returns
// when the pause is as durable as the history: ErrUnknownJob, a *NotStoredError if the pause
// lasts only until this process ends, or the error for which there is no pause.
func (d *Dispatcher) PauseJob(pause history.Pause) error {
	if _, ok := d.Job(pause.Job); !ok {
		return ErrUnknownJob
	}
	err := d.cfg.History.SetPause(pause)
	if held, _ := d.cfg.History.Pause(pause.Job); err != nil && held != pause {
		return err
	}
	d.log.Info("job paused", "job", pause.Job, "until", pause.Until, "by", pause.By, "note", pause.Note)
	if err != nil {
		return &NotStoredError{err}
	}
	return nil
}

// ResumeJob ends the pause of a job on this node: ErrUnknownJob, ErrNotPaused,
// ErrPausedEverywhere if it stays paused because it is on all nodes, or a *NotStoredError if
// the pause returns when this process is restarted. The pause of a job that is no longer
// configured can be ended as well.
func (d *Dispatcher) ResumeJob(name string) error {
	pause, ok := d.cfg.History.Pause(name)
	if _, known := d.Job(name); !known && !ok {
		return ErrUnknownJob
	}
	found, err := d.cfg.History.ClearPause(name)
	switch left, held := d.cfg.History.Pause(name); {
	case held && left.Everywhere && left.Active(d.now()):
		return ErrPausedEverywhere
	case held && err != nil:
		return err
	}
	if !found || !pause.Active(d.now()) {
		return ErrNotPaused
	}
	d.log.Info("job resumed", "job", name)
	d.jobsChanged(name)
	if err != nil {
		return &NotStoredError{err}
	}
	return nil
}

// PausesChanged signals that jobs were paused or resumed on all nodes.
func (d *Dispatcher) PausesChanged() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.announceChange()
}

// PauseText describes a pause: until when, by whom and why.
func PauseText(p history.Pause) string {
	text := "the job is paused on this node"
	switch {
	case p.Pattern && p.Job == "*":
		text = "all jobs are paused"
	case p.Pattern:
		text = "all jobs that match '" + p.Job + "' are paused"
	case p.Everywhere:
		text = "the job is paused on all nodes"
	}
	if !p.Until.IsZero() {
		text += " until " + p.Until.UTC().Format(time.RFC3339)
	}
	if p.By != "" {
		text += " by " + p.By
	}
	if p.Note != "" {
		text += ": " + p.Note
	}
	return text
}
