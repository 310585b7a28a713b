package scheduler

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// backendChangeLimit is how long a change of the backend may take, with its restarts. A job that has records but no
// state after that was absent for some time.
const backendChangeLimit core.Time = 24 * 3_600_000

// continueOnNewBackend fences the firings that were due while the cluster used another backend, or changed to this one.
// A new state continues after the newest record, so that they get one too. It reports whether s has changed.
func (p *jobTable) continueOnNewBackend(c *jobChain, role core.Role, s *core.State, fence *core.Time) (changed bool) {
	since := millis(p.backend.Since)
	if c.lane != sharedLane || since == 0 {
		return false
	}
	if s.Progress.IsNew() && c.loaded <= since+backendChangeLimit && role != core.Bystander {
		last := millis(p.newestFiring(p.byName[c.name].job, c.loaded))
		if last != 0 && c.table.Prev(c.loaded) > last {
			s.Progress = core.Progress{Timetable: c.table.Sum, Since: last, Decided: last, Next: c.table.Next(last)}
			since = max(since, c.loaded)
			changed = true
		}
	}
	if s.Progress.IsDueBy(since) {
		*fence = max(*fence, since)
	}
	return changed
}

// knownRuns returns the known runs of a job that count for this node: the ended ones, oldest first, and then the others.
func (p *jobTable) knownRuns(job *Job) []history.Run {
	h, node := p.history, p.scope(job)
	if node == "" {
		return append(h.ClusterRuns(job.Name, history.DefaultLimits().RunsPerJob), h.Running(job.Name)...)
	}
	return append(h.Runs(job.Name), slices.DeleteFunc(h.Running(job.Name), func(r history.Run) bool { return r.Node != node })...)
}

// newestFiring returns the newest firing of a job up to an instant that has a record.
func (p *jobTable) newestFiring(job *Job, upTo core.Time) (at time.Time) {
	for _, r := range p.knownRuns(job) {
		if job.firesAt(r.Firing) && millis(r.Firing) <= upTo {
			at = timing.Later(at, r.Firing)
		}
	}
	for _, m := range p.history.ClusterMissed(job.Name, 1) {
		if node := p.scope(job); (node == "" || m.Node == node) && job.firesAt(m.Firing) && millis(m.Firing) <= upTo {
			at = timing.Later(at, m.Firing)
		}
	}
	return at
}

const leftText = "it was pending when this node left the cluster's backend, so whether another node ran it is not known"

// leave records the firings of a chain that are pending when a reload leaves its store, unless another owner is
// known to have them.
func (s *recorder) leave(c *jobChain) {
	if c.lane != sharedLane || c.inFallback() {
		return
	}
	state := s.loop.State(c.key())
	for _, e := range c.firsts {
		hasOtherOwner := e.role != core.Owner && s.roles.reachable
		if e.job.SwitchedOff() || hasOtherOwner {
			continue
		}
		for _, span := range s.pendingFirings(c, &state, e.name) {
			if s.roles.Pauses(e.name).Has(span.Last) {
				continue
			}
			count := int(1 + c.table.Count(span.First, span.Last))
			v := Decided{First: timeOf(span.First), Firing: timeOf(span.Last), Count: count, Trigger: TriggerSchedule}
			s.miss(e, v.With(DecidedMissed, CodeFenced, leftText))
		}
	}
}

// pendingFirings returns the firings of a first job that wait in a round, or that no plan has seen yet.
func (s *recorder) pendingFirings(c *jobChain, state *core.State, job string) (pending []core.Span) {
	for _, r := range state.Rounds {
		w := r.Of(job)
		if w == nil || w.Request != 0 || w.Attempt != 1 {
			continue
		}
		// The copy of the state may show a grant that was never stored.
		run := core.Run{Chain: c.key(), Job: job, Firing: r.Firing, Attempt: 1}
		grantIsUnused := w.Phase == core.Granted && w.Holder == s.me && !s.plan.recorded(job).hasInstance(run)
		if w.Phase == core.Waiting || grantIsUnused {
			pending = append(pending, core.Span{First: r.Firing, Last: r.Firing})
		}
	}
	if now := millis(s.now()); state.Progress.Follows(c.table) && state.Progress.IsDueBy(now) {
		pending = append(pending, core.Span{First: state.Progress.Next, Last: c.table.Prev(now)})
	}
	return pending
}
