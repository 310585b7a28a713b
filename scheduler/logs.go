package scheduler

import (
	"container/list"
	"slices"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

// logBytes limits the total output of finished runs that is kept in memory.
const logBytes = 64 << 20

// finishedLogs keeps the output of each job's latest finished run. Above limit bytes, the oldest are
// evicted.
type finishedLogs struct {
	limit int
	total int
	order list.List // order holds finishedLog values, oldest first.
	of    map[*trackedJob]*list.Element
}

// finishedLog is the output of one run.
type finishedLog struct {
	tracked *trackedJob
	run     string // run is the ID of the run.
	log     *run.Log
	size    int
}

// get returns the job's log, or the zero value. All methods of finishedLogs require the Dispatcher's lock.
func (f *finishedLogs) get(e *trackedJob) (l finishedLog) {
	if at := f.of[e]; at != nil {
		l = at.Value.(finishedLog)
	}
	return l
}

// keep stores a run's log, replacing the job's previous log.
func (f *finishedLogs) keep(e *trackedJob, id string, log *run.Log) {
	f.drop(e)
	if log == nil {
		return
	}
	l := finishedLog{e, id, log, log.Size()}
	f.of[e], f.total = f.order.PushBack(l), f.total+l.size
	for f.total > f.limit && f.order.Len() > 1 {
		f.drop(f.order.Front().Value.(finishedLog).tracked)
	}
}

func (f *finishedLogs) drop(e *trackedJob) {
	if at := f.of[e]; at != nil {
		f.total -= f.order.Remove(at).(finishedLog).size
		delete(f.of, e)
	}
}

// Logs returns the output and the run ID of the job's newest active run or, if none is running, of its
// last finished run. The result ok is false if there is neither.
func (d *Dispatcher) Logs(name string) (log *run.Log, id string, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.plan.tracked(name)
	if e == nil {
		return nil, "", false
	}
	for _, active := range slices.Backward(e.activeRuns) {
		if active.process != nil {
			return active.process.Log(), active.record.ID, true
		}
	}
	last := d.runs.logs.get(e)
	return last.log, last.run, last.log != nil
}

// RunLog returns the output of a run of this node, as long as it is in memory; otherwise log is nil.
// pending is true if the run has no process yet.
func (d *Dispatcher) RunLog(name, id string) (log *run.Log, pending bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.plan.tracked(name)
	if e == nil { // The run may have passed to a renamed job.
		e = d.plan.tracked(d.history.PresentName(&history.Run{Job: name}))
	}
	if e == nil {
		return nil, false
	}
	for _, active := range e.activeRuns {
		switch {
		case active.record.ID != id:
		case active.process == nil:
			return nil, true
		default:
			return active.process.Log(), false
		}
	}
	if last := d.runs.logs.get(e); last.run == id {
		return last.log, false
	}
	return nil, false
}
