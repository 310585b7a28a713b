package scheduler

import (
	"cmp"
	"errors"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// This file imports backlogs, pending retries and open rounds from versions before 0.3, which did not store a
// core.State. It is the only place where the history causes a start.

const (
	// legacyHolder is the holder ID for runs that a version before 0.3 started. The results of these runs are
	// read from the history.
	legacyHolder = core.Holder(math.MaxUint64)
	// importWait is how long a new owner waits for the last records of the previous owner.
	importWait = 2 * time.Second
	// importPatience is the longer wait that applies if a node is not responding and pending work would be
	// dropped without its records.
	importPatience = 10 * time.Second
	// legacyKept is how long this node keeps sharing the old version's progress after the states have become
	// usable.
	legacyKept = time.Minute
)

var errImportWaits = errors.New("waiting for the last records of the previous version")

// upgrade is the progress of the import.
type upgrade struct {
	*self
	history         *history.DB
	loop            *core.Loop
	plan            *jobTable
	roles           *roles
	clusterProgress func() *history.Legacy // DispatcherConfig.Legacy
	synced          func() bool            // DispatcherConfig.Synced

	usable   time.Time           // when the states became usable, by the monotonic clock
	leading  time.Time           // when this node became the leader; zero if it is not
	watching map[string]bool     // the keys whose states have runs of the legacyHolder
	oneShots []*jobChain         // the @reboot jobs with retries; no firing makes the loop read their states
	slots    map[string]core.Run // by run ID: the runs on nodes of the old version whose slots this node keeps
}

// review collects the results of runs that the old version started, and discards import data that is no longer
// needed. It returns how long the loop may sleep.
func (u *upgrade) review() time.Duration {
	now := time.Now()
	u.usable = trueSince(u.usable, !u.plan.elect || u.roles.reachable, now)
	u.leading = trueSince(u.leading, u.roles.leads, now)
	if !u.usable.IsZero() && now.Sub(u.usable) > legacyKept && u.history.LocalKV.Legacy() != nil {
		u.history.LocalKV.DropLegacy()
	}
	for key := range u.watching {
		s := u.loop.State(key)
		if ended, running := u.endRuns(&s); ended && u.roles.Role(key, core.Name(key)) != core.Bystander {
			u.loop.Rewrite(key)
		} else if !ended && !running {
			delete(u.watching, key)
		}
	}
	u.oneShots = slices.DeleteFunc(u.oneShots, func(c *jobChain) bool {
		pending := u.roles.Role(c.key(), c.name) != core.Bystander && u.legacy(c) != nil && unfinished(u.newest(c.name, time.Time{}))
		if pending {
			u.loop.Rewrite(c.key())
		}
		return pending || !u.usable.IsZero() && now.Sub(u.usable) > importPatience
	})
	u.keepSlots()
	if len(u.watching)+len(u.slots) > 0 || len(u.oneShots) > 0 && !u.usable.IsZero() && u.clusterProgress() != nil {
		return time.Second / 4
	}
	return forever
}

// trueSince updates the time since which a condition has held. It returns the zero time while the condition is
// false.
func trueSince(since time.Time, holds bool, now time.Time) time.Time {
	if !holds {
		return time.Time{}
	}
	return cmp.Or(since, now)
}

// keepSlots makes the leader reserve slots on behalf of nodes that run the old version, which cannot write the
// state of the shared limits.
func (u *upgrade) keepSlots() {
	if len(u.slots) == 0 && (!u.roles.leads || u.clusterProgress() == nil) {
		return
	}
	before := u.slots
	u.slots = make(map[string]core.Run)
	for _, r := range u.history.ClusterStarted() {
		if run, kept := before[r.ID]; kept {
			u.slots[r.ID] = run
			delete(before, r.ID)
		} else if len(r.Uses) > 0 && !r.Uses[0].PerNode && u.roles.leads && r.Node != u.node() && !u.roles.hears(r.Node) {
			u.slots[r.ID] = core.Run{Chain: fallbackLane.Key(r.Job), Job: r.Job, Request: rand.Uint64() | 1, Attempt: 1} //nolint:gosec // no secret
			u.loop.Adopt(core.Entry{Run: u.slots[r.ID], Uses: limitNames(r.Uses)})
		}
	}
	for _, run := range before {
		u.loop.Ended(run, core.Lost, millis(u.now()))
	}
}

// begin finds the runs of the old version in the local states.
func (u *upgrade) begin() {
	for _, c := range u.plan.chains {
		if s := u.loop.State(c.key()); s.Fence.Lifted != 0 {
			u.watch(c.key(), &s)
		} else if job := c.firsts[0].job; s.Progress.IsNew() && job.Schedule.Reboot() && job.Retry.Maximum != 0 {
			u.oneShots = append(u.oneShots, c)
		}
	}
}

// watch notes whether a state has runs of the old version.
func (u *upgrade) watch(key string, s *core.State) (ended bool) {
	ended, running := u.endRuns(s)
	if ended || running {
		if u.watching == nil {
			u.watching = make(map[string]bool)
		}
		u.watching[key] = true
	}
	return ended
}

// endRuns copies the ends of the old version's runs from the history into a state.
func (u *upgrade) endRuns(s *core.State) (ended, running bool) {
	for _, round := range s.Rounds {
		for i := range round.Work {
			w := &round.Work[i]
			if w.Holder != legacyHolder || w.Phase != core.Granted {
				continue
			}
			switch r := u.newest(w.Job, timeOf(round.Firing)); {
			case r == nil:
				w.Finish(core.Lost, millis(u.now()))
				ended = true
			case r.Outcome != "":
				w.Finish(outcome.ResultOf(r.Outcome), millis(r.FinishedAt))
				ended = true
			default:
				running = true
			}
		}
	}
	return ended, running
}

// newest returns the job's newest attempt for a firing, or nil. A zero firing time selects the last @reboot
// run.
func (u *upgrade) newest(job string, at time.Time) *history.Run {
	e := u.plan.byName[job]
	switch {
	case e == nil:
		return nil
	case !at.IsZero():
		return u.history.Attempt(job, at, u.plan.nodeFilter(e.lastJob))
	}
	for _, r := range slices.Backward(u.plan.knownRuns(e.lastJob)) {
		if r.Firing.IsZero() && r.Trigger != string(TriggerManual) {
			return &r
		}
	}
	return nil
}

// unfinished reports whether a run is in progress or has a pending retry. r may be nil.
func unfinished(r *history.Run) bool { return r != nil && (r.Outcome == "" || !r.RetryAt.IsZero()) }

// importInto adds the old version's unfinished work to a state, and reports whether the state changed. The
// chain c is nil if the state no longer receives firings.
func (u *upgrade) importInto(key string, c *jobChain, s *core.State, fence core.Time) (changed bool, err error) {
	changed = s.Fence.Lifted != 0 && u.watch(key, s)
	if c == nil {
		return changed, nil
	}
	onLease := c.lane == sharedLane && u.roles.view != nil && u.roles.view.Lease() != nil
	fence, behind := u.isBehind(c, s, fence, onLease)
	if !behind || u.roles.Role(key, c.name) == core.Bystander {
		return changed, nil
	}
	old := u.legacy(c)
	if old == nil {
		return changed, nil
	}
	waited := importPatience
	if c.lane == sharedLane {
		waited = time.Since(u.usable)
	}
	if onLease {
		waited = min(waited, time.Since(u.leading))
	}
	if waited < importWait {
		return false, errImportWaits
	}
	certain := u.take(s, c, old, fence)
	if !certain && len(s.Backlog.Firings)+len(s.Rounds) > 0 && waited < importPatience {
		return false, errImportWaits
	}
	u.watch(key, s)
	return true, nil
}

// isBehind reports whether the old version may have handled firings that the state does not know about. It
// also returns the end of that period.
func (u *upgrade) isBehind(c *jobChain, s *core.State, fence core.Time, onLease bool) (upTo core.Time, behind bool) {
	highest := max(fence, s.Fence.UpTo)
	switch {
	case s.Progress.IsNew():
		return highest, highest != 0 || c.lane != sharedLane
	case onLease:
		// A node with the old version has held the lease in the meantime. Another node's write may already
		// have raised the state's fence without deciding the fenced firings.
		return fence, fence > s.Fence.Lifted && (fence > s.Fence.UpTo || s.Progress.IsDueBy(fence))
	}
	return highest, c.lane == sharedLane && u.wasOutvoted(s, highest)
}

// wasOutvoted reports whether a gossip fence was caused by a downgrade and a second upgrade, that is, whether
// a majority has run the old version since the state last changed. Any other fence means that data was lost,
// and then nothing may be rebuilt from the records.
func (u *upgrade) wasOutvoted(s *core.State, fence core.Time) bool {
	last := max(s.Fence.Lifted, s.Furthest())
	if fence <= last || u.roles.view == nil {
		return false
	}
	old := cmp.Or(u.clusterProgress(), new(history.Legacy))
	since := slices.DeleteFunc(slices.Clone(old.Ends), func(end time.Time) bool { return millis(end) <= last })
	return len(since) >= election.Quorum(u.roles.view.Size())
}

// heldRounds returns the rounds in which the old version must still run a step, unless these rounds have been
// imported into a state.
func (u *upgrade) heldRounds(open *openRounds, job string) (rounds core.Spans) {
	if open.chain.lane != sharedLane || !open.Progress.IsNew() {
		return nil
	}
	if old := u.legacy(open.chain); old != nil {
		for _, owed := range old.Owed {
			if owed.Job == job {
				rounds = append(rounds, spansOf(owed.Spans)...)
			}
		}
	}
	return rounds
}

// legacy returns the old version's saved progress for the chain's lane, or nil if it is unknown.
func (u *upgrade) legacy(c *jobChain) *history.Legacy {
	old := u.history.LocalKV.Legacy()
	if c.lane == sharedLane {
		old = u.clusterProgress()
	}
	if old == nil || old.Until.IsZero() {
		return nil
	}
	return old
}

// take replaces the scheduled work in a state with the old version's unfinished work. It reports whether the
// records of all nodes were available. If they were not, any work that was ready must be assumed to have
// started.
func (u *upgrade) take(s *core.State, c *jobChain, old *history.Legacy, fence core.Time) (certain bool) {
	first := c.firsts[0].job
	certain = c.lane != sharedLane || u.synced() && !u.roles.peerMissing()
	s.Fence.Lifted = max(fence, 1)
	if !certain {
		s.Fence.UpTo = max(s.Fence.UpTo, fence)
	} else if s.Progress.IsNew() || s.Fence.UpTo == fence {
		s.Fence.UpTo = 0 // another node set the fence, for example during a manual start
	}
	until, newest, owed := millis(old.Until), millis(u.plan.newestFiring(first, math.MaxInt64)), u.owed(c, old)
	if c.lane == sharedLane && u.roles.view.Lease() != nil {
		until = min(until, fence) // followers with the old version did not record unclaimed firings
	}
	known := slices.Contains(old.Jobs, first.ScheduleSum()) || old.Jobs == nil && (newest != 0 || owed[first.Name] != nil)
	if !known && s.Progress.IsNew() {
		until = max(until, c.loaded) // the job is new, or has a different schedule
	}
	before := *s // from before a downgrade
	decided := max(s.Progress.Decided, until, newest)
	s.Progress = core.Progress{Timetable: c.table.Sum, Since: decided, Decided: decided, Next: c.table.Next(decided)}
	s.Backlog.Firings = nil
	s.Rounds = slices.DeleteFunc(slices.Clone(s.Rounds), func(r core.Round) bool { return r.Firing != 0 })
	s.NeverStarted = nil
	if len(u.plan.knownRuns(first)) < history.DefaultLimits().RunsPerJob { // the history shows all that ran
		s.NeverStarted = core.Spans{{First: 1, Last: s.Progress.Decided}}
	}
	open, runs := make(map[core.Time]bool), make(map[string][]history.Run)
	s.Membership.Joined = nil
	for _, e := range c.members {
		s.Membership.Joined = append(s.Membership.Joined, core.Mark{Job: e.name}) // their runs so far were those of this chain
		for _, at := range owed[e.name] {
			if e.job.IsStep() || len(c.firsts) > 1 { // the backlog can't say which of several first jobs owe a firing
				open[at] = true
			} else if n := len(s.Backlog.Firings); n > 0 && c.table.Next(s.Backlog.Firings[n-1].Last) == at && at <= s.Progress.Decided {
				s.Backlog.Firings[n-1].Last = at
			} else if at <= s.Progress.Decided {
				s.Backlog.Firings = append(s.Backlog.Firings, core.Span{First: at, Last: at})
			}
		}
		runs[e.name] = u.plan.knownRuns(e.job)
		for i, r := range runs[e.name] {
			current := i == len(runs[e.name])-1 || r.Outcome == "" || len(c.members) > 1 // a newer run ends the retries of a single job
			if current && (unfinished(&r) && unfinished(u.newest(e.name, r.Firing)) || r.FinishedAt.After(old.Until)) {
				open[millis(r.Firing)] = true
			}
		}
	}
	if !first.Schedule.Reboot() || len(s.Rounds) > 0 {
		delete(open, 0) // manual starts have no retries
	}
	for _, at := range slices.Sorted(maps.Keys(open)) {
		round := u.round(c, at, owed, runs)
		for i := range round.Work {
			if w := &round.Work[i]; !certain && w.Phase != core.Settled && !mayHaveStarted(u.plan.byName[w.Job].job, &round, w, fence) {
				w.RequestedAt = max(w.RequestedAt, fence+1) // it can't have started, so the fence does not apply
			}
		}
		if !round.IsOver() {
			s.Rounds = append(s.Rounds, round)
		}
	}
	for _, round := range before.Rounds {
		if round.Firing != 0 && !open[round.Firing] {
			s.Rounds = append(s.Rounds, u.resume(round, u.round(c, round.Firing, owed, runs), fence, certain))
		}
	}
	slices.SortStableFunc(s.Rounds, func(a, b core.Round) int { return cmp.Compare(a.Firing, b.Firing) })
	var unrecorded core.Spans
	if c.lane == sharedLane && known && before.Progress.IsNew() {
		unrecorded = u.lastUnrecorded(c, s)
	}
	for _, span := range slices.Concat(before.Backlog.Firings, u.changeover(c, &before, s), unrecorded) {
		var count int64
		if before.Progress.Follows(c.table) || before.Progress.IsNew() {
			count = 1 + c.table.Count(span.First, span.Last)
		}
		for _, e := range c.firsts {
			run := core.Run{Chain: c.key(), Job: e.name, Firing: span.Last, Attempt: 1}
			s.Outbox = append(s.Outbox, core.Outcome{Run: run, First: span.First, Count: count, Result: core.Unknown, Cause: core.Fenced, Final: true})
		}
	}
	return certain
}

// lastUnrecorded returns the firings from the last minute before the upgrade that appear in neither the
// history nor the state. The old nodes were still voting on these firings when they lost their majority or
// stopped.
func (u *upgrade) lastUnrecorded(c *jobChain, s *core.State) (firings core.Spans) {
	const minute = 60_000
	h, job := u.history, c.firsts[0].job
	after := s.Progress.Decided - minute
	if runs := u.plan.knownRuns(job); len(runs) > 0 {
		after = max(after, millis(runs[0].Firing)) // The job may be new, and older records may be gone.
	}
	accounted := slices.Concat(s.Backlog.Firings, u.roles.Pauses(job.Name))
	for _, m := range h.ClusterMissed(job.Name, history.DefaultLimits().MissedPerJob) {
		accounted = append(accounted, core.Span{First: millis(cmp.Or(m.First, m.Firing)), Last: millis(m.Firing)})
	}
	for at := c.table.Next(after); at != 0 && at <= s.Progress.Decided; at = c.table.Next(at) {
		if accounted.Has(at) || s.Rounds.At(at) != nil || h.Ran(job.Name, timeOf(at), "") {
			continue
		}
		if n := len(firings); n > 0 && c.table.Next(firings[n-1].Last) == at {
			firings[n-1].Last = at
		} else {
			firings = append(firings, core.Span{First: at, Last: at})
		}
	}
	return firings
}

// changeover returns the firings that were lost during a downgrade, which the old version does not record.
// They lie between the state's last decided firing and the old version's first record or backlog entry. The
// result is empty if the history does not reach back that far.
func (u *upgrade) changeover(c *jobChain, before, after *core.State) core.Spans {
	job, from, to := c.firsts[0].job, before.Progress.Next, after.Progress.Decided
	endBefore := func(first, last core.Time) {
		if last >= from {
			to = min(to, first-1)
		}
	}
	for _, r := range u.plan.knownRuns(job) {
		endBefore(millis(r.Firing), millis(r.Firing))
	}
	for _, m := range u.history.ClusterMissed(job.Name, history.DefaultLimits().MissedPerJob) {
		endBefore(millis(cmp.Or(m.First, m.Firing)), millis(m.Firing))
	}
	for _, s := range slices.Concat(after.Backlog.Firings, u.roles.Pauses(job.Name)) {
		endBefore(s.First, s.Last)
	}
	if before.Progress.Timetable != c.table.Sum || from == 0 || to < from || millis(u.history.RunsSince(job.Name)) >= from {
		return nil
	}
	return core.Spans{{First: from, Last: c.table.Prev(to)}}
}

// resume uses the history to update a round that was open before a downgrade and that the old version did not
// keep open. Work that was ready is not started, because the old version may already have run that work or a
// newer round.
func (u *upgrade) resume(round, recorded core.Round, fence core.Time, certain bool) core.Round {
	for i := range round.Work {
		w := &round.Work[i]
		e, r := u.plan.configured(w.Job), u.newest(w.Job, timeOf(round.Firing))
		if w.Phase == core.Settled || e == nil || max(round.Firing, w.RequestedAt) > fence {
			continue
		}
		if known := recorded.Of(w.Job); known != nil && r != nil && cmp.Or(cmp.Compare(millis(r.RepeatedAt), w.RequestedAt), r.Attempt-w.Attempt) >= 0 {
			*w = *known
		}
		switch {
		case w.Phase != core.Waiting:
		case mayHaveStarted(e.job, &round, w, fence), millis(u.history.RunsSince(w.Job)) >= round.Firing: // its record may be gone
			w.Phase, w.Result, w.Cause = core.Ended, core.Unknown, core.Fenced
		case !certain:
			w.RequestedAt = fence + 1
		}
	}
	return round
}

// owed returns the firings that each job of a chain had yet to run, in order.
func (u *upgrade) owed(c *jobChain, old *history.Legacy) map[string][]core.Time {
	owed := make(map[string][]core.Time)
	for _, o := range old.Owed {
		e := u.plan.configured(o.Job)
		if e == nil || e.chain != c || e.job.ScheduleSum() != o.Schedule {
			continue
		}
		previous, done, ran := c.table.Prev, core.Time(0), make(map[core.Time]bool)
		if e.job.IsStep() { // a round can begin at any second
			previous = func(at core.Time) core.Time { return at - at%1000 }
		}
		for _, r := range u.plan.knownRuns(e.job) { // the list may be older than the records
			ran[millis(r.Firing)] = !e.job.IsStep()
			if r.Owed && !e.job.IsStep() {
				done = max(done, millis(r.Firing)) // owed firings run in order
			}
		}
		var list []core.Time
		for _, span := range slices.Backward(o.Spans) {
			for at := previous(millis(span.Last)); at >= millis(span.First) && at > done && len(list) < OwedLimit; at = previous(at - 1) {
				if !ran[at] {
					list = append(list, at)
				}
			}
		}
		slices.Reverse(list)
		owed[o.Job] = list
	}
	return owed
}

// round rebuilds a round from the records.
func (u *upgrade) round(c *jobChain, at core.Time, owed map[string][]core.Time, runs map[string][]history.Run) core.Round {
	round, repeats := core.Round{Firing: at}, make(map[string]time.Time)
	for _, e := range c.members {
		w, job := core.Work{Job: e.name, Attempt: 1, AfterSum: core.AfterSum(e.job.After)}, e.job
		for _, name := range job.After {
			repeats[e.name] = timing.Later(repeats[e.name], repeats[name])
		}
		r := u.newest(e.name, timeOf(at))
		if r != nil && r.RepeatedAt.Before(repeats[e.name]) {
			r = nil
		} else if r != nil {
			repeats[e.name], w.Attempt = r.RepeatedAt, r.Attempt
			if r.Owed && !job.IsStep() {
				w.Kind = core.CatchUp
			}
			w.NoRetry = r.Trigger == string(TriggerManual) && len(c.members) == 1
		}
		if at == 0 && r != nil { // a boot is a request
			w.Kind, w.Request = core.Requested, 1
			repeats[e.name] = timing.Later(r.StartedAt, r.FinishedAt)
		}
		_, owes := slices.BinarySearch(owed[e.name], at)
		w.RequestedAt = millis(repeats[e.name])
		switch {
		case job.SwitchedOff():
			continue
		case r == nil && owes:
			if !job.IsStep() {
				w.Kind = core.CatchUp
			}
		case r == nil && w.RequestedAt == 0 && len(runs[e.name]) >= history.DefaultLimits().RunsPerJob && millis(runs[e.name][0].Firing) > at:
			w.Result, w.Phase = core.Lost, core.Settled // it may have had a record
		case r == nil && !job.IsStep():
			w.Result, w.Phase = core.Missed, core.Settled
		case r == nil:
		case r.Outcome == "", r.Outcome == history.Lost && r.RetryAt.IsZero() && len(c.members) > 1: // the loop decides on its retry
			w.GrantTo(legacyHolder, 0)
		case !r.RetryAt.IsZero():
			w.Attempt, w.NotBefore, w.NoRetry = r.Attempt+1, millis(r.RetryAt), false
		case r.Outcome == history.Cancelled && job.Approval:
			w.Result, w.Phase = core.Skipped, core.Settled
		default:
			w.Result, w.Phase = outcome.ResultOf(r.Outcome), core.Settled
		}
		round.Work = append(round.Work, w)
	}
	return round
}

// mayHaveStarted reports whether w was ready to start by the given time.
func mayHaveStarted(job *jobspec.Job, round *core.Round, w *core.Work, by core.Time) bool {
	return w.Holder == 0 && w.NotBefore <= by && !job.Approval && !slices.ContainsFunc(job.After, func(name string) bool {
		before := round.Of(name)
		return before != nil && before.Phase != core.Settled
	})
}
