package scheduler

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
)

// The journal has each run from its grant until its state shows its end. It is on disk before the process
// starts, so the next agent finds every run that may have started: it adopts the process, or reports the end.

// journalWait is how long a start waits for the disk at most. Jobs run even if it hangs or is full.
const journalWait = 5 * time.Second

// journalPrefix begins the names of the journal's values in the history.
const journalPrefix = "run "

// journaled is a value of the journal.
type journaled struct {
	core.Entry
	ID string // of the run
}

func journalName(r core.Run) string {
	return fmt.Sprintf("%s%d %d %d %s\x00%s", journalPrefix, r.Firing, r.Request, r.Attempt, r.Job, r.Chain)
}

// write adds a run to the journal, or its result. The alone lane has no states that outlive the agent.
func (s *supervisor) write(inst *instance, result core.Result, at core.Time) {
	if laneOf(inst.run.Chain) != alone {
		entry := core.Entry{Run: inst.run, Uses: limitNames(inst.record.Uses), Result: result, EndedAt: at}
		text, _ := json.Marshal(journaled{entry, inst.record.ID}) // it has only numbers and text
		s.d.history.SetValue(journalName(inst.run), text)
	}
}

// load returns what the previous agent has left: the states of the local lane, and the journal.
func (s *supervisor) load() (states map[string][]byte, journal []core.Entry) {
	h := s.d.history
	s.byRun, s.asked, s.left, states = make(map[core.Run]*instance), make(map[uint64]*instance), make(map[string]core.Run), h.Values()
	running := make(map[string]bool)
	for _, r := range h.Started() {
		running[r.ID] = true
	}
	for name, text := range states {
		if laneOf(name) == local {
			continue
		}
		delete(states, name)
		var j journaled
		if !strings.HasPrefix(name, journalPrefix) || json.Unmarshal(text, &j) != nil {
			continue
		}
		runs := h.Runs(j.Job)
		switch i := slices.IndexFunc(runs, func(r history.Run) bool { return r.ID == j.ID }); {
		case running[j.ID]:
			s.left[j.ID] = j.Run
		case j.Result != 0:
		case i >= 0:
			j.Result, j.EndedAt = results[runs[i].Outcome], millis(runs[i].FinishedAt)
		default: // the loop takes it for lost
			h.SetValue(name, nil)
			continue
		}
		journal = append(journal, j.Entry)
	}
	return states, journal
}

var results = map[history.Outcome]core.Result{
	history.Success: core.Succeeded, history.Failure: core.Failed, history.Cancelled: core.Cancelled, history.Lost: core.Lost,
}

// enqueue queues a granted instance for the journal, and then for the launchers.
func (s *supervisor) enqueue(inst *instance) {
	s.byRun[inst.run] = inst
	if s.unsynced = append(s.unsynced, inst); len(s.unsynced) == 1 {
		s.d.spawn(s.sync)
	}
}

// sync passes the queued instances to the launchers, after one write for each batch. It unlocks mu meanwhile.
func (s *supervisor) sync() {
	d := s.d
	for len(s.unsynced) > 0 {
		n := len(s.unsynced)
		batch := s.unsynced[:n:n] // it stays queued, so that enqueue starts no second goroutine
		runs, limit := make([]history.Run, n), time.Duration(0)
		for i, inst := range batch {
			runs[i] = inst.record
			runs[i].StartedAt = d.now()
			if limit = max(limit, min(journalWait, timeOf(inst.until).Sub(d.now())/2)); inst.until == 0 {
				limit = journalWait
			}
			s.write(inst, 0, 0)
		}
		d.unlocked(func() {
			ctx, cancel := context.WithTimeout(context.Background(), limit)
			defer cancel()
			if err := d.history.AddStarting(ctx, runs); err != nil {
				d.log.Warn("starting jobs that are not on disk yet", "jobs", len(runs), "error", err)
			}
		})
		s.queue, s.unsynced = append(s.queue, batch...), s.unsynced[n:]
		for ; s.workers < min(s.width, len(s.queue)); s.workers++ {
			d.spawn(s.launchQueued)
		}
	}
	s.unsynced = nil
}
