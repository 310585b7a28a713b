package scheduler

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
)

// A round can stay open while its first jobs run thousands of times, and the history keeps only their recent runs. The
// scheduler therefore keeps the records of sources while their rounds are open. After a restart it searches the archive for
// them, and a request that reopens a round searches for the records of all its jobs.

// keptRun is a record that a round may need. It stays until the round has closed, and at least until the given time.
type keptRun struct {
	*history.Run
	until time.Time // until is a monotonic time.
}

// keptAtLeast is the minimum time for which a run is kept. It allows this node's copy of the state
// to catch up and show the round.
const keptAtLeast = time.Minute

// keep adds ended runs to trackedJob.kept, and drops the runs that are no longer needed.
func (p *jobTable) keep(e *trackedJob, runs ...*history.Run) {
	if e.chain == nil {
		return
	}
	open, now := p.openRounds(e.chain).Rounds, time.Now()
	isNeeded := func(r *history.Run) bool { return open.At(millis(r.Firing)) != nil }
	maps.DeleteFunc(e.kept, func(_ string, k keptRun) bool { return now.After(k.until) && !isNeeded(k.Run) })

	nodeFilter := p.nodeFilter(e.lastJob)
	add := func(r *history.Run) {
		isResult := r.Outcome != "" && !r.IsPoll() && !r.Firing.IsZero()
		known := e.kept[r.ID].Run
		isBetter := known == nil || known.Inferred || known.Outcome == history.Lost && !r.Inferred
		if isResult && isBetter {
			if e.kept == nil {
				e.kept = make(map[string]keptRun)
			}
			e.kept[r.ID] = keptRun{new(*r), now.Add(keptAtLeast)}
		}
	}
	for _, r := range runs {
		if history.PassesNodeFilter(nodeFilter, r.Node, r.HostJob) {
			add(r)
		}
	}
	p.history.VisitRuns(e.name, nodeFilter, func(r *history.Run) {
		if isNeeded(r) {
			add(r)
		}
	})
}

// visitRuns is like history.DB.VisitRuns, and also visits the kept runs.
func (p *jobTable) visitRuns(e *trackedJob, nodeFilter string, visit func(*history.Run)) {
	for _, k := range e.kept {
		visit(k.Run)
	}
	p.history.VisitRuns(e.name, nodeFilter, visit)
}

// runWithID returns a job's ended run as its own node has recorded it, or nil.
func (p *jobTable) runWithID(e *trackedJob, nodeFilter, id string) (found *history.Run) {
	p.visitRuns(e, nodeFilter, func(r *history.Run) {
		if r.ID == id && r.Outcome != "" && !r.Inferred {
			found = new(*r)
		}
	})
	return found
}

// starts returns the records of a job in a round that have the values of a start. That includes a manual
// start that was cancelled while it waited.
func (p *jobTable) starts(e *trackedJob, at time.Time) (runs []*history.Run) {
	p.visitRuns(e, p.nodeFilter(e.lastJob), func(r *history.Run) {
		isRequest := r.Trigger == string(TriggerManual) && r.Attempt == 1 && !r.Inferred
		if r.Firing.Equal(at) && (!r.StartedAt.IsZero() || isRequest) {
			runs = append(runs, new(*r))
		}
	})
	return runs
}

// lastStart returns the newest of the starts, or nil.
func (p *jobTable) lastStart(e *trackedJob, at time.Time) *history.Run {
	if runs := p.starts(e, at); len(runs) > 0 {
		return slices.MaxFunc(runs, history.CompareAttempts)
	}
	return nil
}

// keptRecords returns the kept runs of a chain's jobs in a round.
func (c *jobChain) keptRecords(at time.Time) (records []history.Record) {
	for _, e := range c.members {
		for _, k := range e.kept {
			if k.Firing.Equal(at) {
				records = append(records, history.Record{Run: k.Run})
			}
		}
	}
	return records
}

// recall adds the archived runs of some jobs in a round to the kept runs, if the history may have dropped them. It
// releases mu temporarily.
func (s *supervisor) recall(ctx context.Context, at time.Time, jobs ...string) {
	jobs = slices.DeleteFunc(slices.Clone(jobs), func(job string) bool { return s.history.RunsSince(job).Before(at) })
	if len(jobs) == 0 || s.cfg.Archived == nil {
		return
	}
	var records []history.Record
	var err error
	s.mu.unlocked(func() { records, err = s.cfg.Archived(ctx, jobs, at) })
	if err != nil {
		s.log.Warn("cannot search the archive for the records of a round", "jobs", jobs, "firing", at, "error", err)
	}
	runs := make(map[*trackedJob][]*history.Run)
	for _, r := range records {
		if e := s.plan.tracked(s.history.JobOf(r)); r.Run != nil && e != nil && e.chain != nil {
			runs[e] = append(runs[e], r.Run)
		}
	}
	for e, found := range runs {
		s.plan.keep(e, found...)
		s.plan.touch(e.chain)
		s.wakeLoop()
	}
}

// recallRound is recall for all jobs in the chain of a job.
func (s *supervisor) recallRound(ctx context.Context, job string, at time.Time) {
	if e := s.plan.configured(job); e != nil && e.chain != nil {
		s.recall(ctx, at, lists.Map(e.chain.members, func(member *trackedJob) string { return member.name })...)
	}
}

// recallAll carries out core.Effects.Recall.
func (s *supervisor) recallAll(wanted []core.Mark) {
	if len(wanted) == 0 {
		return
	}
	s.spawn(func() {
		ctx, cancel := context.WithTimeout(context.Background(), recallLimit)
		defer cancel()
		for _, m := range wanted {
			s.recall(ctx, timeOf(m.At), s.plan.names().Name(m.Job))
		}
	})
}

// recallLimit bounds a search of the archive, which a stopping agent waits for.
const recallLimit = 20 * time.Second
