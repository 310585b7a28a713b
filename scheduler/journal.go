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
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// The journal has each run from its grant until its state shows its end. It is written before the process starts,
// so the next agent finds every run that may have started: it adopts the process, or reports the end.
//
// Only the local lane waits for a sync, which also covers its state. A power failure ends all processes, and
// the loop takes a shared grant that is not in the journal for lost.

// journalWait is how long a start waits for the disk at most. Jobs run even if it hangs or is full. A starting
// deadline does not shorten the wait: a firing that is recorded as missed is better than one that a crash repeats.
const journalWait = 5 * time.Second

// askedPrefix begins the names of the values with the records of manual starts that were accepted, and are not in the journal yet.
const askedPrefix = "asked "

// journaled is a value of the journal.
type journaled struct {
	core.Entry
	history.JournalRun
	BootSum uint32 `json:",omitempty"`
}

// ending returns the result for the state. A chain would retry a lost run, although it was being cancelled.
func (j journaled) ending(result core.Result) core.Result {
	if result == core.Lost && j.Cancelled != "" {
		return core.Cancelled
	}
	return result
}

func journalName(r core.Run) string {
	return fmt.Sprintf("%s%d %d %d %s\x00%s", history.JournalPrefix, r.Firing, r.Request, r.Attempt, r.Job, r.Chain)
}

// journalValue returns the name and the value of a run in the journal. The fallback lane has none, because its
// states end with the agent.
func (inst *instance) journalValue(result core.Result, at core.Time) (name string, value []byte) {
	if core.LaneOf(inst.run.Chain) == fallbackLane {
		return "", nil
	}
	entry := core.Entry{
		Run: inst.run, Asked: millis(inst.record.Repeat), Uses: limitNames(inst.record.Uses),
		Result: result, EndedAt: at, NoRetry: inst.noRetry,
	}
	run := history.JournalRun{ID: inst.record.ID, Cancelled: inst.cancelled()}
	value, _ = json.Marshal(journaled{entry, run, inst.bootSum}) // it has only numbers and text
	return journalName(inst.run), value
}

// rewrite updates a run in the journal, if it was granted.
func (s *supervisor) rewrite(inst *instance, result core.Result, at core.Time) {
	if inst.run.Chain == "" {
		return
	}
	if name, value := inst.journalValue(result, at); name != "" {
		s.history.Values.Set(name, value)
	}
}

// forget removes runs from the journal.
func (s *supervisor) forget(runs []core.Run) {
	for _, run := range runs {
		s.history.Values.Set(journalName(run), nil)
	}
}

// promise stores a manual start whose caller stops waiting for the grant, so that it gets a record even after a crash.
// It unlocks mu meanwhile.
func (s *supervisor) promise(inst *instance) {
	inst.awaited = false
	if inst.request != nil {
		s.keepAsked(inst)
		ctx, cancel := context.WithTimeout(context.Background(), manualSlotWait)
		defer cancel()
		s.mu.unlocked(func() { _ = s.history.AddStarting(ctx, nil, true) }) // the history logs a failure
	}
}

func (s *supervisor) keepAsked(inst *instance) {
	value, _ := json.Marshal(inst.record) // it has only times, numbers and text
	s.history.Values.Set(askedPrefix+inst.record.ID, value)
}

// dropAsked records a manual start of an earlier agent that never got its grant.
func (s *supervisor) dropAsked(r history.Run, reason string) {
	s.log.Warn("dropping a manual start that was waiting", "job", r.Job, "run", r.ID, "reason", reason)
	r.Firing, r.Backfill = time.Time{}, false // that firing can still run
	r.Outcome, r.FailReason, r.FinishedAt = history.Cancelled, reason, s.now()
	s.outcomes.logHistoryError(&Job{Name: r.Job}, s.history.AddRun(r))
}

// load returns what the previous agent has left: the states of the local lane, and the journal.
func (s *supervisor) load() (states map[string][]byte, journal []core.Entry) {
	h := s.history
	states = h.Values.All()
	running := make(map[string]bool)
	for _, r := range h.Started() {
		running[r.ID] = true
	}
	for name, text := range states {
		if core.LaneOf(name) == localLane {
			continue
		}
		delete(states, name)
		if r := new(history.Run); strings.HasPrefix(name, askedPrefix) && json.Unmarshal(text, r) == nil {
			if !running[r.ID] && !slices.ContainsFunc(h.Runs(r.Job), func(known history.Run) bool { return known.ID == r.ID }) {
				s.dropAsked(*r, "cancelled: the agent ended while it was waiting")
			}
			h.Values.Set(name, nil)
		}
		var j journaled
		if !strings.HasPrefix(name, history.JournalPrefix) || json.Unmarshal(text, &j) != nil {
			continue
		}
		runs := h.Runs(j.Job)
		switch i := slices.IndexFunc(runs, func(r history.Run) bool { return r.ID == j.ID }); {
		case running[j.ID]:
			s.left[j.ID] = j
		case j.Result != 0:
		case i >= 0:
			j.Result, j.EndedAt = j.ending(outcome.ResultOf(runs[i].Outcome)), millis(runs[i].FinishedAt)
		case j.Cancelled == history.ReplacedText: // It leaves no record, and endUnadopted writes its note.
			s.left[j.ID] = j
		default: // the loop takes it for lost
			h.Values.Set(name, nil)
			continue
		}
		journal = append(journal, j.Entry)
	}
	return states, journal
}

// enqueue queues a granted instance for the journal, and then for the launchers.
func (s *supervisor) enqueue(inst *instance) {
	s.byRun[inst.run] = inst
	s.unsynced = append(s.unsynced, inst)
	if len(s.unsynced) == 1 {
		s.spawn(s.sync)
	}
}

// sync passes the queued instances to the launchers, after one write for each batch. It unlocks mu meanwhile.
func (s *supervisor) sync() {
	for len(s.unsynced) > 0 {
		batch := slices.Clip(s.unsynced) // it stays queued, so that enqueue starts no second goroutine
		s.mu.unlocked(func() { s.note(batch) })
		s.queue = append(s.queue, batch...)
		s.unsynced = s.unsynced[len(batch):]
		for ; s.launchers < min(s.width, len(s.queue)); s.launchers++ {
			s.spawn(s.launchQueued)
		}
	}
	s.unsynced = nil
}

// note writes granted runs to the journal. mu is not held.
func (s *supervisor) note(batch []*instance) {
	now := s.now()
	sync := slices.ContainsFunc(batch, func(inst *instance) bool { return core.LaneOf(inst.run.Chain) == localLane })
	runs := make([]history.Starting, len(batch))
	for i, inst := range batch {
		runs[i].Run = inst.record
		runs[i].StartedAt = now
		runs[i].Name, runs[i].Value = inst.journalValue(0, 0)
	}
	ctx, cancel := context.WithTimeout(context.Background(), journalWait)
	defer cancel()
	if err := s.history.AddStarting(ctx, runs, sync); err != nil {
		s.log.Warn("starting jobs that are not on disk yet: a crash now could repeat them", "jobs", len(runs), "error", err)
	}
}
