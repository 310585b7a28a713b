package scheduler

import (
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// backendChangeLimit is the longest time that a switch to a different backend is expected to take, including
// restarts. If a job is loaded later than that and has records but no state, it is assumed to have been
// removed for a while.
const backendChangeLimit core.Time = 24 * 3_600_000

// continueOnNewBackend fences the firings that were due before or during the switch to the current backend. A
// new state starts just after the job's newest record, so that the fenced firings are recorded too. It reports
// whether s has changed.
func (p *jobTable) continueOnNewBackend(c *jobChain, role core.Role, s *core.State, fence *core.Time) (changed bool) {
	since := millis(p.backend.Since)
	if c.lane != sharedLane || since == 0 {
		return false
	}
	if s.Progress.IsNew() && c.loaded <= since+backendChangeLimit && role != core.Bystander {
		last := millis(p.newestFiring(p.tracked(c.name).job, c.loaded))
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

// knownRuns returns the job's runs that pass its node filter: first the finished runs, oldest first, and then the runs
// in progress.
func (p *jobTable) knownRuns(job *jobspec.Job) []history.Run {
	h, node := p.history, p.nodeFilter(job)
	if node == "" {
		return append(h.ClusterRuns(job.Name, history.DefaultLimits().RunsPerJob), h.Running(job.Name)...)
	}
	return append(h.Runs(job.Name), h.Host(node).Running(job.Name)...)
}

// newestFiring returns the job's newest recorded firing at or before upTo.
func (p *jobTable) newestFiring(job *jobspec.Job, upTo core.Time) (at time.Time) {
	for _, r := range p.knownRuns(job) {
		if firesAt(job, r.Firing) && millis(r.Firing) <= upTo {
			at = timing.Later(at, r.Firing)
		}
	}
	for _, m := range p.history.ClusterMissed(job.Name, 1) {
		if node := p.nodeFilter(job); (node == "" || m.Node == node) && firesAt(job, m.Firing) && millis(m.Firing) <= upTo {
			at = timing.Later(at, m.Firing)
		}
	}
	return at
}

const leftText = "it was pending when this node left the cluster's backend, so whether another node ran it is not known"

// leave records a chain's pending firings as missed when a reload switches this node away from the chain's
// store. It skips jobs that are known to have a different owner.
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
		for _, span := range s.pendingFirings(c, &state, e.id) {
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
func (s *recorder) pendingFirings(c *jobChain, state *core.State, job core.JobID) (pending []core.Span) {
	for _, r := range state.Rounds {
		w := r.Of(job)
		if w == nil || w.Request != 0 || w.Attempt != 1 {
			continue
		}
		// The copy of the state may show a grant that was never stored.
		run := core.Run{Chain: c.key(), Job: job, Firing: r.Firing, Attempt: 1}
		grantIsUnused := w.Phase == core.Granted && w.Holder == s.me && !s.plan.recorded(job).hasActiveRun(run)
		if w.Phase == core.Waiting || grantIsUnused {
			pending = append(pending, core.Span{First: r.Firing, Last: r.Firing})
		}
	}
	if now := millis(s.now()); state.Progress.Follows(c.table) && state.Progress.IsDueBy(now) {
		pending = append(pending, core.Span{First: state.Progress.Next, Last: c.table.Prev(now)})
	}
	return pending
}
