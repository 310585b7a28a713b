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
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/valuefile"
)

// The journal lists each run from the time it is granted until its result is stored in the state. The entry is
// written before the process starts, so the next agent finds every run that may have started. That agent
// either adopts the process or reports how the run ended.
//
// Only starts in the local lane wait for a disk sync, which also persists the lane's state. The shared lane
// needs no sync: a power failure ends all processes, and the loop treats a grant that is missing from the
// journal as a lost run.

// journalWait is how long a start waits for the disk at most. Jobs run even if the disk hangs or is full. A
// starting deadline does not shorten the wait, because it is better to record a firing as missed than to run
// it twice after a crash.
const journalWait = 5 * time.Second

// askedPrefix is the key prefix in history.LocalKV for manual starts that were accepted but are not in the
// journal yet.
const askedPrefix = "asked "

// journaled is the stored form of a journal entry.
type journaled struct {
	core.Entry
	history.JournalRun
	BootSum uint32 `json:",omitempty"`
	// FailsAtShutdown is the result of activeRun.failsAtShutdown.
	FailsAtShutdown bool `json:",omitempty"`
}

// resultFor returns the result for the state. A lost run that was being cancelled counts as cancelled, so that
// its chain does not retry it, unless the cause was an interruption.
func (j journaled) resultFor(result core.Result) core.Result {
	switch cause := j.Code; {
	case cause == history.Shutdown && j.FailsAtShutdown && result != core.Succeeded:
		return core.Failed
	case result == core.Lost && cause != "" && cause != history.OutOfContact:
		return core.Cancelled
	}
	return result
}

func journalName(r core.Run) string {
	return fmt.Sprintf("%s%d %d %d %s\x00%s", history.JournalPrefix, r.Firing, r.Request, r.Attempt, r.Job, r.Chain)
}

// journalValue returns the name and the value of a run in the journal. Runs in the fallback lane are not
// journaled, because that lane's states are lost when the agent exits.
func (active *activeRun) journalValue(result core.Result, at core.Time) (name string, value []byte) {
	if core.LaneOf(active.run.Chain) == fallbackLane {
		return "", nil
	}
	entry := core.Entry{
		Run: active.run, RequestedAt: millis(active.record.RepeatedAt), Uses: limitNames(active.record.Uses),
		Result: result, EndedAt: at, Unmet: result == core.Skipped, NoRetry: active.noRetry.Load(), ContactLimit: active.limit,
	}
	stored := history.JournalRun{ID: active.record.ID, Cancellation: active.cancelled(), Left: active.leftRunning, Termination: active.termination}
	// Encoding numbers and text cannot fail.
	value, _ = json.Marshal(journaled{entry, stored, active.bootSum, active.failsAtShutdown()})
	return journalName(active.run), value
}

// rewrite updates a run in the journal, if it was granted.
func (s *supervisor) rewrite(active *activeRun, result core.Result, at core.Time) {
	if active.run.Chain == "" {
		return
	}
	if name, value := active.journalValue(result, at); name != "" {
		s.history.LocalKV.Set(name, value)
	}
}

// journalTermination journals that a run is about to be signalled, and waits for the write. If this agent dies before
// all the run's processes have ended, the next agent ends the remaining processes. mu is not held.
func (s *supervisor) journalTermination(active *activeRun, t run.Termination) {
	s.mu.Lock()
	if s.byRun[active.run] == active { // The entry of a run that has ended meanwhile must keep its result.
		active.termination = &t
		s.rewrite(active, 0, 0)
	}
	s.mu.Unlock()
	s.history.AwaitWAL()
}

// forget removes runs from the journal.
func (s *supervisor) forget(runs []core.Run) {
	for _, r := range runs {
		s.history.LocalKV.Set(journalName(r), nil)
	}
}

// promise persists a manual start when its caller stops waiting for the grant, so that the start is recorded
// even if the agent crashes. It releases mu temporarily.
func (s *supervisor) promise(active *activeRun) {
	active.awaited = false
	if active.request != nil {
		s.keepAsked(active)
		ctx, cancel := context.WithTimeout(context.Background(), manualSlotWait)
		defer cancel()
		s.mu.unlocked(func() { _ = s.history.AddStarting(ctx, nil, true) }) // The history logs any failure.
	}
}

func (s *supervisor) keepAsked(active *activeRun) {
	value, _ := json.Marshal(active.record) // Encoding times, numbers and text cannot fail.
	s.history.LocalKV.Set(askedPrefix+active.record.ID, value)
}

// dropAsked records a manual start as cancelled if an earlier agent accepted it but it was never granted.
func (s *supervisor) dropAsked(r history.Run, reason string) {
	s.log.Warn("dropping a manual start that was waiting", "job", r.Job, "run", r.ID, "reason", reason)
	// The record must not name the firing, because that firing can still run.
	r.Firing, r.Backfill = time.Time{}, false
	r.Outcome, r.Code, r.FailReason = history.Cancelled, history.Dropped, reason
	r.FinishedAt = s.now()
	s.outcomes.logHistoryError(&jobspec.Job{Name: r.Job}, s.history.AddRun(r))
}

// load returns what the previous agent has left: the states of the local lane, and the journal.
func (s *supervisor) load() (states map[string][]byte, journal []core.Entry) {
	h := s.history
	states = h.LocalKV.All()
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
			h.LocalKV.Set(name, nil)
		}
		var j journaled
		if !strings.HasPrefix(name, history.JournalPrefix) || json.Unmarshal(text, &j) != nil {
			continue
		}
		if !running[j.ID] { // The run may have ended while no agent was running.
			valuefile.RemoveUnread(j.ID)
		}
		runs := h.Runs(h.Names().Name(j.Job))
		switch i := slices.IndexFunc(runs, func(r history.Run) bool { return r.ID == j.ID }); {
		case running[j.ID]:
			s.left[j.ID] = j
		case j.Result != 0:
		case i >= 0:
			j.Result, j.EndedAt = j.resultFor(outcome.ResultOf(runs[i].Outcome)), millis(runs[i].FinishedAt)
			isFinalFailure := runs[i].Outcome == history.Failure && runs[i].RetryAt.IsZero()
			j.NoRetry = j.NoRetry || isFinalFailure
		case j.Code == history.Replaced: // A replaced run has no record; endUnadopted writes an annotation instead.
			s.left[j.ID] = j
		default: // The loop will treat the run as lost.
			h.LocalKV.Set(name, nil)
			continue
		}
		journal = append(journal, j.Entry)
	}
	return states, journal
}

// enqueue queues a granted run for the journal, and then for the launchers.
func (s *supervisor) enqueue(active *activeRun) {
	s.byRun[active.run] = active
	s.unsynced = append(s.unsynced, active)
	if len(s.unsynced) == 1 {
		s.spawn(s.sync)
	}
}

// sync writes the queued runs to the journal in batches, and passes each batch to the launchers. It
// unlocks mu meanwhile.
func (s *supervisor) sync() {
	for len(s.unsynced) > 0 {
		// The batch stays in s.unsynced, so that enqueue does not start a second goroutine.
		batch := slices.Clip(s.unsynced)
		s.mu.unlocked(func() { s.journalGrants(batch) })
		s.queue = append(s.queue, batch...)
		s.unsynced = s.unsynced[len(batch):]
		for ; s.launchers < min(s.width, len(s.queue)); s.launchers++ {
			s.spawn(s.launchQueued)
		}
	}
	s.unsynced = nil
}

// journalGrants writes granted runs to the journal. mu is not held.
func (s *supervisor) journalGrants(batch []*activeRun) {
	now := s.now()
	sync := slices.ContainsFunc(batch, func(active *activeRun) bool { return core.LaneOf(active.run.Chain) == localLane })
	runs := make([]history.Starting, len(batch))
	for i, active := range batch {
		runs[i].Run = active.record
		runs[i].StartedAt = now
		runs[i].Name, runs[i].Value = active.journalValue(0, 0)
	}
	ctx, cancel := context.WithTimeout(context.Background(), journalWait)
	defer cancel()
	if err := s.history.AddStarting(ctx, runs, sync); err != nil {
		s.log.Warn("starting jobs before their starts are recorded on disk: a crash now could repeat them", "jobs", len(runs), "error", err)
	}
}
