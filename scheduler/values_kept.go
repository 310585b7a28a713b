package scheduler

import (
	"context"
	"maps"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
)

// A round can stay open while its first jobs run thousands of times, and the history keeps only their recent runs. The
// scheduler therefore keeps the records of sources while their rounds are open. After a restart, and for a round that is
// reopened, it searches the archive.

// keptRun is a record that a round may need. It stays until the round has closed, and at least until the given time.
type keptRun struct {
	*history.Run
	until time.Time // monotonic
}

// keptAtLeast covers the time until this node's copy of a state shows the round.
const keptAtLeast = time.Minute

// keep adds ended runs to trackedJob.kept, and drops the runs that are no longer needed.
func (p *jobTable) keep(e *trackedJob, runs ...*history.Run) {
	if e.chain == nil {
		return
	}
	open, now := p.openRounds(e.chain).Rounds, time.Now()
	isNeeded := func(r *history.Run) bool { return open.At(millis(r.Firing)) != nil }
	maps.DeleteFunc(e.kept, func(_ string, k keptRun) bool { return now.After(k.until) && !isNeeded(k.Run) })

	scope := p.scope(e.lastJob)
	add := func(r *history.Run) {
		isResult := r.Outcome != "" && !r.Inferred && !r.IsPoll() && !r.Firing.IsZero()
		if known := e.kept[r.ID].Run; isResult && (known == nil || known.Outcome == history.Lost) {
			if e.kept == nil {
				e.kept = make(map[string]keptRun)
			}
			e.kept[r.ID] = keptRun{new(*r), now.Add(keptAtLeast)}
		}
	}
	for _, r := range runs {
		if history.InScope(scope, r.Node, r.HostJob) {
			add(r)
		}
	}
	p.history.VisitRuns(e.name, scope, func(r *history.Run) {
		if isNeeded(r) {
			add(r)
		}
	})
}

// visitRuns is like history.DB.VisitRuns, and also visits the kept runs.
func (p *jobTable) visitRuns(e *trackedJob, visit func(*history.Run)) {
	for _, k := range e.kept {
		visit(k.Run)
	}
	p.history.VisitRuns(e.name, p.scope(e.lastJob), visit)
}

// runWithID returns a job's ended run as its own node has recorded it, or nil.
func (p *jobTable) runWithID(e *trackedJob, id string) (found *history.Run) {
	p.visitRuns(e, func(r *history.Run) {
		if r.ID == id && r.Outcome != "" && !r.Inferred {
			found = new(*r)
		}
	})
	return found
}

// lastStart returns the newest record of a job in a round that has the values of a start, or nil.
func (p *jobTable) lastStart(e *trackedJob, at time.Time) (last *history.Run) {
	p.visitRuns(e, func(r *history.Run) {
		if !r.Firing.Equal(at) || r.StartedAt.IsZero() {
			return
		}
		if last == nil || r.AttemptID().Compare(last.AttemptID()) >= 0 {
			last = new(*r)
		}
	})
	return last
}

// recall adds the archived runs of a job in a round to the kept runs, if the history may have dropped them. It releases
// mu temporarily.
func (s *supervisor) recall(ctx context.Context, job string, at time.Time) {
	e := s.plan.byName[job]
	if e == nil || s.cfg.Archived == nil || s.history.RunsSince(job).Before(at) {
		return
	}
	var runs []*history.Run
	var err error
	s.mu.unlocked(func() { runs, err = s.cfg.Archived(ctx, job, at) })
	if err != nil {
		s.log.Warn("cannot search the archive for the values of a round", "job", job, "firing", at, "error", err)
	}
	if len(runs) > 0 && e.chain != nil {
		s.plan.keep(e, runs...)
		s.plan.touch(e.chain)
		s.wakeLoop()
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
			s.recall(ctx, m.Job, timeOf(m.At))
		}
	})
}

// recallLimit bounds a search of the archive, which a stopping agent waits for.
const recallLimit = 20 * time.Second
