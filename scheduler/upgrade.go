package scheduler

import (
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/store"
)

// This file takes over the work of versions before 0.3, which had no states: backlogs, pending retries and open
// rounds. It is the only place where the history causes a start.

const (
	// legacyHolder holds the runs that such a version has started. Their records show their ends.
	legacyHolder = core.Holder(math.MaxUint64)
	// importWait is how long a new owner waits for the last records of the old one.
	importWait = 2 * time.Second
	// legacyKept is how long the progress of the old version is offered to the other nodes after states exist.
	legacyKept = time.Minute
)

var errImportWaits = errors.New("waiting for the last records of the previous version")

// upgrade is the progress of the import.
type upgrade struct {
	d        *Dispatcher
	usable   time.Time       // since when this node can use the states of its jobs; monotonic
	leading  time.Time       // since when it leads, if it does
	watching map[string]bool // the keys whose states have runs of the legacyHolder
}

// review ends the import, and the runs of the old version. It returns how long the loop may sleep.
func (u *upgrade) review() time.Duration {
	d, now := u.d, time.Now()
	if usable := !d.plan.elect || d.roles.reachable; usable == u.usable.IsZero() {
		if u.usable = (time.Time{}); usable {
			u.usable = now
		}
	}
	if d.roles.leads == u.leading.IsZero() {
		if u.leading = (time.Time{}); d.roles.leads {
			u.leading = now
		}
	}
	if !u.usable.IsZero() && now.Sub(u.usable) > legacyKept && d.history.Legacy() != nil {
		d.history.DropLegacy()
	}
	for key := range u.watching {
		s := d.loop.State(key)
		if ended, running := u.endRuns(&s); ended && d.roles.Role(key, core.Name(key)) != core.Elsewhere {
			d.loop.Rewrite(key)
		} else if !ended && !running {
			delete(u.watching, key)
		}
	}
	if len(u.watching) > 0 {
		return time.Second / 4
	}
	return forever
}

// begin finds the runs of the old version in the local states.
func (u *upgrade) begin() {
	for _, c := range u.d.plan.chains {
		if s := u.d.loop.State(c.key()); s.Imported != 0 {
			u.watch(c.key(), &s)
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
			if w.Holder != legacyHolder || !w.Held() {
				continue
			}
			switch r := u.newest(w.Job, timeOf(round.Firing)); {
			case r == nil:
				w.Result, w.From, ended = core.Lost, millis(u.d.now()), true
			case r.Outcome != "":
				w.Result, w.From, ended = results[r.Outcome], millis(r.FinishedAt), true
			default:
				running = true
			}
		}
	}
	return ended, running
}

func (u *upgrade) newest(job string, at time.Time) *history.Run {
	if e := u.d.plan.entries[job]; e != nil {
		return u.d.history.Attempt(job, at, u.d.plan.scope(e.lastJob))
	}
	return nil
}

// prepare returns what the loop is to see of a stored value.
func (u *upgrade) prepare(key string, read store.Read) (store.Read, error) {
	d := u.d
	e := d.plan.configured(core.Name(key))
	if e == nil || e.chain == nil || e.chain.key() != key {
		return read, nil
	}
	s, err := core.Decode(key, read.Value)
	if err != nil {
		return read, err
	}
	if since := millis(d.plan.backend.Since); e.chain.lane == shared && s.Next != 0 && s.Next+core.Time(e.job.deadline().Milliseconds()) < since {
		read.Fence = max(read.Fence, since) // the cluster has used another backend since this state was planned
	}
	changed := s.Imported != 0 && u.watch(key, &s)
	onLease := d.roles.view != nil && d.roles.view.Lease() != nil && e.chain.lane == shared
	if (s.Timetable == 0 || onLease && read.Fence > max(s.Imported, s.Fence)) && d.roles.Role(key, e.name) != core.Elsewhere {
		if old := u.legacy(e.chain, read.Fence); old != nil {
			if e.chain.lane == shared && (time.Since(u.usable) < importWait || onLease && time.Since(u.leading) < importWait) {
				return read, errImportWaits
			}
			u.take(&s, e.chain, old, read.Fence)
			u.watch(key, &s)
			changed = true
		}
	}
	if changed {
		read.Value = s.Encode(key)
	}
	return read, nil
}

// legacy returns how far the old version had got with a chain, nil if that is not known.
func (u *upgrade) legacy(c *jobChain, fence core.Time) *history.Legacy {
	old, job := u.d.history.Legacy(), c.firsts[0].job
	if c.lane == shared {
		if old = u.d.cfg.Legacy(); fence == 0 {
			return nil
		}
	}
	switch {
	case old == nil || old.Until.IsZero():
		return nil
	case old.Jobs != nil && !slices.Contains(old.Jobs, job.ScheduleSum()) && !job.Schedule.Reboot():
		return nil // it is new, or has another schedule
	case old.Jobs == nil && u.newestFiring(job).IsZero() && !slices.ContainsFunc(old.Owed, func(o history.Owed) bool { return o.Job == job.Name }):
		return nil
	}
	return old
}

// runs returns the known runs of a job that count for this node.
func (u *upgrade) runs(job *Job) []history.Run {
	h, node := u.d.history, u.d.plan.scope(job)
	return slices.DeleteFunc(append(h.ClusterRuns(job.Name, history.DefaultLimits().RunsPerJob), h.Running(job.Name)...),
		func(r history.Run) bool { return node != "" && r.Node != node })
}

// newestFiring returns the newest firing of a job that has a record.
func (u *upgrade) newestFiring(job *Job) (at time.Time) {
	for _, r := range u.runs(job) {
		if job.firesAt(r.Firing) {
			at = later(at, r.Firing)
		}
	}
	for _, m := range u.d.history.ClusterMissed(job.Name, 1) {
		if node := u.d.plan.scope(job); (node == "" || m.Node == node) && job.firesAt(m.Firing) {
			at = later(at, m.Firing)
		}
	}
	return at
}

// take replaces what the schedule has added to a state by what the old version has left.
func (u *upgrade) take(s *core.State, c *jobChain, old *history.Legacy, fence core.Time) {
	d, first := u.d, c.firsts[0].job
	// Without the records of all nodes, any work that was ready may have started.
	certain := c.lane != shared || d.cfg.Synced() && !slices.ContainsFunc(d.roles.view.Peers(), func(p election.Peer) bool {
		return p.Status != election.StatusSelf && !p.Status.Fresh()
	})
	if s.Imported = max(fence, 1); !certain {
		s.Fence = max(s.Fence, fence)
	}
	until := millis(old.Until)
	if c.lane == shared && d.roles.view.Lease() != nil {
		until = min(until, fence) // a follower of that version did not record what no leader had claimed
	}
	s.Decided = max(s.Decided, until, millis(u.newestFiring(first)))
	s.Timetable, s.Since, s.Next, s.Backlog, s.Failing = c.table.Sum, s.Decided, c.table.Next(s.Decided), nil, nil
	s.Rounds = slices.DeleteFunc(s.Rounds, func(r core.Round) bool { return r.Firing != 0 })
	runs, done := u.runs(first), time.Time{}
	if s.Unrun = nil; len(runs) < history.DefaultLimits().RunsPerJob { // the history shows all that ran
		s.Unrun = core.Spans{{First: 1, Last: s.Decided}}
	}
	for _, r := range runs {
		if r.Owed { // all older firings that were owed had run
			done = later(done, r.Firing)
		}
	}
	open := make(map[core.Time]bool)
	for _, o := range old.Owed {
		e := d.plan.configured(o.Job)
		if e == nil || e.chain != c || e.job.ScheduleSum() != o.Schedule {
			continue
		}
		for _, span := range o.Spans {
			for at := span.First; e.job.step() && !at.After(span.Last) && len(open) < OwedLimit; at = at.Add(time.Second) {
				open[millis(at)] = true
			}
			if from := max(millis(span.First), c.table.Next(millis(done))); e.job == first && from <= min(millis(span.Last), s.Decided) {
				s.Backlog = append(s.Backlog, core.Span{First: from, Last: min(millis(span.Last), s.Decided)})
			}
		}
	}
	for _, e := range c.members {
		known := u.runs(e.job)
		for i, r := range known {
			newest := i == len(known)-1 || r.Outcome == "" || e.job.step()
			if newest && (r.Outcome == "" || !r.RetryAt.IsZero() || r.FinishedAt.After(old.Until)) && r.Trigger != string(TriggerManual) && !r.Firing.IsZero() {
				open[millis(r.Firing)] = true
			}
		}
		if last := u.d.history.ClusterRuns(e.name, 1); e.job.OnlyIfLastSucceeded && len(last) > 0 && last[0].Outcome != history.Success {
			s.Failing = append(s.Failing, e.name)
		}
	}
	for _, at := range slices.Sorted(maps.Keys(open)) {
		if round := u.round(c, at, certain, fence); slices.ContainsFunc(round.Work, func(w core.Work) bool { return !w.Settled }) {
			s.Rounds = append(s.Rounds, round)
		}
	}
}

// round rebuilds a round from its records.
func (u *upgrade) round(c *jobChain, at core.Time, certain bool, fence core.Time) core.Round {
	round, repeats := core.Round{Firing: at}, make(map[string]time.Time)
	for _, e := range c.members {
		w, job, ready := core.Work{Job: e.name, Attempt: 1}, e.job, true
		for _, name := range job.After {
			before := round.Of(name)
			repeats[e.name], ready = later(repeats[e.name], repeats[name]), ready && (before == nil || before.Settled)
		}
		r := u.newest(e.name, timeOf(at))
		if r != nil && r.Repeat.Before(repeats[e.name]) {
			r = nil
		} else if r != nil {
			repeats[e.name], w.Attempt = r.Repeat, r.Attempt
		}
		switch w.Asked = millis(repeats[e.name]); {
		case job.switchedOff():
			continue
		case r == nil && !job.step():
			w.Result, w.Settled = core.Missed, true
		case r == nil:
			ready = ready && !job.Approval
		case r.Outcome == "":
			w.Holder, ready = legacyHolder, false
		case !r.RetryAt.IsZero():
			w.Attempt, w.From = r.Attempt+1, millis(r.RetryAt)
			ready = w.From <= fence
		case r.Outcome == history.Lost && len(c.members) > 1: // the loop decides on its retry
			w.Holder, ready = legacyHolder, false
		case r.Outcome == history.Cancelled && job.Approval:
			w.Result, w.Settled = core.Skipped, true
		default:
			w.Result, w.Settled = results[r.Outcome], true
		}
		if !certain && !ready && !w.Settled {
			w.Asked = max(w.Asked, fence+1) // it can't have started, so the fence does not apply
		}
		round.Work = append(round.Work, w)
	}
	return round
}
