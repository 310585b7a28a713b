package scheduler

import (
	"container/list"

	"github.com/yacron2/yacron2/scheduler/run"
)

// logBytes bounds the output that is kept of finished runs in all.
const logBytes = 64 << 20

// finishedLogs keeps the output of each job's latest finished run. Above limit bytes, the oldest are
// evicted.
type finishedLogs struct {
	limit int
	total int
	order list.List // of *entry, the one that ended longest ago first
}

// finishedLog is an entry's place among them.
type finishedLog struct {
	run  string // its id
	log  *run.Log
	size int
	at   *list.Element
}

// keep replaces the entry's log by that of a run. mu of the Dispatcher is held for all
// methods.
func (f *finishedLogs) keep(e *entry, id string, log *run.Log) {
	f.drop(e)
	if log == nil {
		return
	}
	e.finished = finishedLog{run: id, log: log, size: log.Size(), at: f.order.PushBack(e)}
	f.total += e.finished.size
	for f.total > f.limit && f.order.Len() > 1 {
		f.drop(f.order.Front().Value.(*entry))
	}
}

func (f *finishedLogs) drop(e *entry) {
	if e.finished.at == nil {
		return
	}
	f.total -= e.finished.size
	f.order.Remove(e.finished.at)
	e.finished = finishedLog{}
}

// Logs returns the output lines of the newest running instance of the job, else of the
// last one that finished, and the id of that run; false if there is none.
func (d *Dispatcher) Logs(name string) (log *run.Log, id string, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.plan.entries[name]
	if e == nil {
		return nil, "", false
	}
	for i := len(e.instances) - 1; i >= 0; i-- {
		if inst := e.instances[i]; inst.process != nil {
			return inst.process.Log(), inst.record.ID, true
		}
	}
	return e.finished.log, e.finished.run, e.finished.log != nil
}

// RunLog returns the output of a run of this node, as long as it is in memory; otherwise log is nil.
// pending is true if the run has no process yet.
func (d *Dispatcher) RunLog(name, id string) (log *run.Log, pending bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.plan.entries[name]
	if e == nil {
		return nil, false
	}
	for _, inst := range e.instances {
		switch {
		case inst.record.ID != id:
		case inst.process == nil:
			return nil, true
		default:
			return inst.process.Log(), false
		}
	}
	if e.finished.run == id {
		return e.finished.log, false
	}
	return nil, false
}
