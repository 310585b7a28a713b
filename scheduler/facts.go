package scheduler

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// This file copies records and pauses from the history for the core, which decides what they mean.

// Facts implements core.Cluster.
func (r *roles) Facts(l core.Lane, job core.JobID) core.JobFacts {
	e := r.plan.byID[job]
	if e == nil {
		return r.factsOfRemovedJob(l, job)
	}
	facts := r.factsOf(e)
	if facts.NodeWithUnseenRun(l) != "" {
		e.awaitsRecord = true
	}
	return facts
}

// factsOfRemovedJob returns the facts of a job that is no longer configured. It lists the job's
// records as Kept, because the steps of open rounds may still take values from the job.
func (r *roles) factsOfRemovedJob(l core.Lane, job core.JobID) core.JobFacts {
	name := r.plan.names().Name(job)
	facts := core.JobFacts{Pauses: r.Pauses(name), ShutOut: r.shutOut.byJob[job], Releases: r.releases(job)}
	r.history.VisitRuns(name, r.plan.nodeFilterOfLane(l), func(run *history.Run) { facts.Kept = append(facts.Kept, outcome.ForCore(run)) })
	return facts
}

func (r *roles) factsOf(e *trackedJob) core.JobFacts {
	facts := core.JobFacts{Pauses: r.Pauses(e.name), ShutOut: r.shutOut.byJob[e.id], Releases: r.releases(e.id)}
	for _, active := range e.activeRuns {
		facts.RunsHere = facts.RunsHere || active.request == nil
	}
	r.history.VisitRuns(e.name, r.plan.nodeFilter(e.lastJob), func(run *history.Run) {
		record := outcome.ForCore(run)
		if run.Outcome != "" {
			record.NoRetry = isFinalAttempt(e.lastJob, run, e.chained())
			facts.Ended = append(facts.Ended, record)
			return
		}
		record.Contact = r.contactWith(run.Node, e.lastJob)
		record.FormerState = run.Local || run.StartedAt.Before(e.moved)
		facts.Running = append(facts.Running, record)
	})
	for _, k := range e.kept {
		facts.Kept = append(facts.Kept, outcome.ForCore(k.Run))
	}
	return facts
}

// releases returns the claims to a job's runs that any node has given up.
func (r *roles) releases(job core.JobID) (releases []core.Release) {
	for _, note := range r.history.Annotations(history.ReleaseKind, r.plan.names().Name(job)) {
		var release core.Release
		if json.Unmarshal(note.Data, &release) == nil {
			releases = append(releases, release)
		}
	}
	return releases
}

// contactWith returns core.Record.Contact for a run of a job on a node.
func (r *roles) contactWith(node string, job *jobspec.Job) core.Contact {
	switch heard := r.hears(node); {
	case node == r.node():
		return core.NoContact
	case heard && r.connected(node):
		return core.DirectContact
	case heard, r.view.Omits(node), job.ConcurrencyPolicy == jobspec.Forbid && r.reachable && r.presence.HeardRecently(node):
		return core.Heard
	}
	return core.NoContact
}

// haltedByFailure reports whether onlyIfLastSucceeded keeps a configured job from starting.
func (r *roles) haltedByFailure(e *trackedJob, s *core.State) bool {
	return e.job.OnlyIfLastSucceeded && r.factsOf(e).HaltedByFailure(r.plan.rulesOf(e.job, sharedLane), s.LastFailure.Of(e.id), millis(r.now()))
}

// Pauses returns when a job was or is paused, in any order.
func (r *roles) Pauses(job string) core.Spans {
	periods := r.history.Pauses.Periods(job)
	for _, s := range r.history.Pauses.Ended(job) {
		// A pause that ends in the future was written while a clock was ahead, and is ignored.
		if millis(s.Last) <= millis(r.now())+core.ClockTolerance {
			periods = append(periods, s)
		}
	}
	p, ok := r.history.Pause(job)
	if !ok {
		return spansOf(periods)
	}
	if now := millis(r.now()); millis(p.Since) > now+core.ClockTolerance {
		// The clock was set back. The job is shown as paused, so it must count as paused now.
		periods = append(periods, history.Span{First: timeOf(now - core.ClockTolerance), Last: p.Period().Last})
	} else if !p.Everywhere {
		periods = append(periods, p.Period())
	}
	return spansOf(periods)
}

func spansOf(periods []history.Span) (spans core.Spans) {
	for _, s := range periods {
		spans = append(spans, core.Span{First: millis(s.First), Last: millis(s.Last)})
	}
	return spans
}

// runsUnseenOn returns the name of another node that is running the job without being tracked by the lane's
// state, or "".
func (r *roles) runsUnseenOn(e *trackedJob, l core.Lane) string {
	return r.factsOf(e).NodeWithUnseenRun(l)
}

// OnRemoteRecords plans the affected chains again when records arrive from other nodes. Work may be waiting
// for a run that only the history shows.
func (d *Dispatcher) OnRemoteRecords(news []history.Entry) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if slices.ContainsFunc(news, func(n history.Entry) bool { return n.Annotation != nil && n.Annotation.Kind == history.ReleaseKind }) {
		d.endGivenUpRuns()
		d.loop.ClusterChanged() // A released slot concerns other jobs too.
		d.wakeLoop()
	}
	sources := make(map[*trackedJob][]*history.Run)
	for _, n := range news {
		if n.Run == nil {
			continue
		}
		e := d.plan.ofRun(n.Run)
		if e == nil || e.chain == nil {
			continue
		}
		if n.Run.SeenToEnd && d.loop.RecordArrived(e.chain.key(), d.clock.reading()) {
			d.wakeLoop()
		}
		if e.job.IsSource && !n.Dropped {
			sources[e] = append(sources[e], n.Run)
		}
		usesFallback := !n.Run.AloneSince.IsZero() || e.chain.fallback.Used()
		mayBeOfLostState := !n.Run.Firing.IsZero() && millis(n.Run.Firing) <= e.chain.loaded
		if usesFallback || mayBeOfLostState || n.Dropped || e.awaitsRecord || d.awaitsValues(e.chain) {
			e.awaitsRecord = false
			d.plan.touch(e.chain)
			d.wakeLoop()
		}
	}
	for e, runs := range sources {
		d.plan.keep(e, runs...)
	}
}

// awaitsValues reports whether work of a chain waits for a record. Only a chain with steps has such work.
func (d *Dispatcher) awaitsValues(c *jobChain) bool {
	return len(c.members) > 1 && slices.ContainsFunc(c.keys(), d.loop.AwaitsValues)
}

// RecordDelay implements core.Cluster.
func (r *roles) RecordDelay() core.Time { return lengthOf(r.recordDelay()) }

func (r *roles) recordDelay() time.Duration {
	if r.view != nil && r.view.Lease() != nil {
		return pageWait
	}
	return deliverAfter
}
