package scheduler

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// This file has the answers of core.Cluster that come from the records and pauses in the history.

// Reported implements core.Cluster.
func (r *roles) Reported(run core.Run, asked core.Time) core.Result {
	record := r.d.outcomes.recordOf(core.Outcome{Run: run, Asked: asked})
	if run.Firing == 0 || laneOf(run.Chain) != shared || record == nil || record.Outcome != history.Success && record.Outcome != history.Failure {
		return 0
	}
	return results[record.Outcome]
}

// Pauses implements core.Cluster.
func (r *roles) Pauses(job string) []core.Span {
	periods := r.d.history.Pauses.Periods(job)
	for _, s := range r.d.history.Pauses.Ended(job) {
		if millis(s.Last) <= millis(r.d.now())+core.SetBack { // or a clock was ahead
			periods = append(periods, s)
		}
	}
	p, ok := r.d.history.Pause(job)
	if !ok {
		return spansOf(periods)
	}
	if now := millis(r.d.now()); millis(p.Since) > now+core.SetBack { // the clock was set back, and the job shows as paused
		periods = append(periods, history.Span{First: timeOf(now - core.SetBack), Last: p.Period().Last})
	} else if !p.Everywhere {
		periods = append(periods, p.Period())
	}
	return spansOf(periods)
}

func spansOf(periods []history.Span) (spans []core.Span) {
	for _, s := range periods {
		spans = append(spans, core.Span{First: millis(s.First), Last: millis(s.Last)})
	}
	return spans
}

// Busy implements core.Cluster.
func (r *roles) Busy(key, job string) bool {
	e := r.d.plan.entries[job]
	return e != nil && slices.ContainsFunc(e.instances, func(i *instance) bool { return i.request == nil }) ||
		(laneOf(key) != local || e != nil && r.d.plan.shares(e.lastJob)) && r.runsUnseenOn(job, laneOf(key)) != ""
}

// ManualElsewhere implements core.Cluster.
func (r *roles) ManualElsewhere(key, job string) bool {
	if laneOf(key) != shared {
		return false
	}
	node := r.runsUnseenOn(job, shared)
	return node != "" && slices.ContainsFunc(r.d.history.Running(job), func(run history.Run) bool {
		return run.Node == node && run.Trigger == string(TriggerManual)
	})
}

// runsUnseenOn returns another node that is heard and has a run of a job which the state in a lane does not show, or "".
// Only the shared lane shows any. Only the records of a connected peer are current while there is no majority.
func (r *roles) runsUnseenOn(job string, l lane) string {
	e := r.d.plan.recorded(job)
	for _, run := range r.d.history.Running(job) {
		if run.Node != r.d.node() && r.hears(run.Node) &&
			(l == shared && (!run.AloneSince.IsZero() || run.StartedAt.Before(e.moved) || run.Local && r.d.plan.shares(e.lastJob)) || l == local || l == alone && r.connected(run.Node)) {
			e.awaitsRecord = true
			return run.Node
		}
	}
	return ""
}

// OnRemoteRecords takes in the records of other nodes: work may wait for a run that no state has.
func (d *Dispatcher) OnRemoteRecords(news []history.Entry) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, n := range news {
		if n.Run == nil {
			continue
		}
		if e := d.plan.configured(n.Run.Job); e != nil && (!n.Run.AloneSince.IsZero() || n.Dropped || e.awaitsRecord || e.chain != nil && e.chain.alone.First != 0) {
			e.awaitsRecord = false
			d.plan.touch(e.chain)
			d.wakeLoop()
		}
	}
}

// Handled implements core.Cluster.
func (r *roles) Handled(key string, from core.Time, jobs ...string) (spans []core.Span) {
	p := &r.d.plan
	for _, job := range jobs {
		if e := p.configured(job); e != nil {
			spans = append(spans, spansOf(r.d.history.Handled(job, time.UnixMilli(int64(from)), p.scope(e.job)))...)
		}
	}
	c := p.named(key)
	if c == nil { // the state has only what its jobs have left behind
		return spans
	}
	if laneOf(key) == local {
		if s := r.d.loop.State(shared.key(c.name)); s.Decided != 0 { // other nodes ran it under another policy
			spans = append(append(spans, core.Span{First: 1, Last: s.Decided}), s.Ahead...)
		}
	}
	if laneOf(key) == shared && c.alone.Last > max(from, 1) {
		spans = append(spans, core.Span{First: c.alone.First + 1, Last: c.alone.Last})
	}
	return spans
}

// LastFailed implements core.Cluster.
func (r *roles) LastFailed(job string, halted core.Time) bool {
	newest, e := r.d.history.RecentRuns, r.d.plan.configured(job)
	if e != nil && r.d.plan.shares(e.job) {
		newest = r.d.history.ClusterRuns
	}
	withdrawn := func(r history.Run) bool {
		replaced := r.Inferred && e != nil && e.job.ConcurrencyPolicy == Replace
		return r.Outcome == history.Cancelled && (replaced || r.Trigger == string(TriggerManual) && r.StartedAt.IsZero())
	}
	runs := newest(job, 1)
	if len(runs) > 0 && (withdrawn(runs[0]) || runs[0].Outcome == history.Lost) {
		var started, fired time.Time // of the successes so far; a loss may be recorded long after its run
		runs = slices.DeleteFunc(newest(job, history.DefaultLimits().RunsPerJob), func(r history.Run) bool {
			if r.Outcome == history.Success {
				started, fired = timing.Later(started, r.StartedAt), timing.Later(fired, r.Firing)
			}
			overtaken := r.StartedAt.Before(started)
			if r.StartedAt.IsZero() {
				overtaken = timing.Later(r.Firing, r.Repeat).Before(fired)
			}
			return withdrawn(r) || r.Outcome == history.Lost && overtaken
		})
	}
	if len(runs) == 0 {
		return halted != 0
	}
	last := runs[len(runs)-1]
	ahead := millis(last.FinishedAt) > millis(r.d.now())+core.SetBack // by a wrong clock, so it need not be the newest
	return last.Outcome != history.Success || halted != 0 && (last.Inferred || ahead || millis(last.FinishedAt) <= halted)
}

// Mended implements core.Cluster.
func (r *roles) Mended(retry core.Run) core.Time {
	e := r.d.plan.configured(retry.Job)
	if e == nil || e.chain == nil {
		return 0
	}
	if retry.Chain != e.chain.key() { // requests go to the present state
		if newest := r.d.history.Attempt(e.name, timeOf(retry.Firing), r.d.plan.scope(e.job)); newest != nil && !newest.Repeat.IsZero() {
			return millis(newest.Repeat)
		}
	}
	for _, run := range r.d.history.ClusterRuns(e.name, 1) {
		if len(e.chain.members) == 1 && run.Trigger == string(TriggerManual) && run.Outcome == history.Success &&
			(!run.AloneSince.IsZero() || retry.Chain != e.chain.key() && (r.d.plan.shares(e.job) || run.Node == r.d.node())) {
			return millis(run.FinishedAt)
		}
	}
	return 0
}

// RecordDelay implements core.Cluster.
func (r *roles) RecordDelay(key string) core.Time {
	if laneOf(key) != shared {
		return 0
	}
	return core.Time(r.recordDelay().Milliseconds())
}

func (r *roles) recordDelay() time.Duration {
	if r.view != nil && r.view.Lease() != nil {
		return pageWait
	}
	return deliverAfter
}
