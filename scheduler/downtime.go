package scheduler

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// othersWait is how long a node waits for its peers' state after reaching a quorum, before it catches up
// on firings that were due while it was down.
const othersWait = 3 * time.Second

// maxSeenOpen bounds Seen.Open. Later firings reach a new node with the next reminder.
const maxSeenOpen = 1000

// inFlight counts the claims and launches of each firing that are in progress.
type inFlight map[firingKey]int

func (s inFlight) remove(key firingKey) {
	if s[key]--; s[key] <= 0 {
		delete(s, key)
	}
}

// Watched returns the instant up to which everything that was due is on record, running, or owed. Until
// this node has caught up on its own downtime, that is the instant at which the previous agent ended;
// zero if there was none.
func (d *Dispatcher) Watched() time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.caughtUp || d.table == nil {
		return d.previous.Until
	}
	until := d.now()
	if next := d.table.Next(); !next.IsZero() && !next.After(until) {
		until = next.Add(-1)
	}
	for _, pending := range []inFlight{d.inFlight, d.unstored} {
		for key := range pending {
			until = earlier(until, time.Unix(0, key.at-1).UTC())
		}
	}
	for x := range d.opened.all {
		until = earlier(until, earliest(x.first, x.at).Add(-1))
	}
	return until
}

// Seen returns the scheduling state that this node sends to starting nodes.
func (d *Dispatcher) Seen() *history.Seen {
	seen := &history.Seen{Until: d.Watched(), Volatile: !d.cfg.Durable}
	d.mu.Lock()
	defer d.mu.Unlock()
	seen.Since = d.startedAt
	if d.view != nil && !d.usesLease() { // a store has little room, and its pages are not current
		seen.Open = make(map[string][]time.Time)
		keys := slices.Collect(maps.Keys(d.inFlight))
		for x := range d.opened.all {
			if x.count == 0 && !x.silent {
				keys = append(keys, x.key())
			}
		}
		slices.SortFunc(keys, func(a, b firingKey) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.job, b.job)) })
		for _, key := range keys[:min(len(keys), maxSeenOpen)] {
			seen.Open[key.job] = append(seen.Open[key.job], time.Unix(0, key.at).UTC())
		}
	}
	for _, e := range d.owing {
		if d.needsClaim(e.job) {
			seen.Owed = append(seen.Owed, history.Owed{Job: e.name, Schedule: e.job.ScheduleSum(), Spans: e.owed.list})
		}
	}
	return seen
}

// saveJobs stores the identities of the scheduled jobs, for catch-up after a restart.
func (d *Dispatcher) saveJobs() {
	if !d.caughtUp {
		return // catch-up still needs the previous agent's jobs
	}
	sums := make([]uint64, 0, len(d.jobs))
	for _, e := range d.jobs {
		if e.job.Enabled && !e.job.Schedule.Reboot() {
			sums = append(sums, e.job.ScheduleSum())
		}
	}
	slices.Sort(sums)
	d.cfg.History.SetWatched(history.Watch{Jobs: sums, Backend: d.backend})
}

// restore loads the owed firings left by the previous agent.
func (d *Dispatcher) restore() {
	d.previous = d.cfg.History.Watched()
	d.backend.Since = d.previous.Backend.Since
	if name := d.previous.Backend.Name; name != "" && name != d.backend.Name {
		d.backend.Since = d.startedAt
	}
	d.restoreRetries()
	for _, o := range d.cfg.History.Owed() {
		e := d.owingEntry(o)
		if e == nil {
			d.log.Warn("dropping pending firings because the job was changed", "job", o.Job)
			d.cfg.History.SetOwed(history.Owed{Job: o.Job})
			continue
		}
		e.owed = &owedQueue{list: o.Spans, from: d.now().Add(spreadOver(e.job.CatchupJitter, e.name))}
		d.owing[e.name] = e
		d.touch(e)
	}
	d.restoreRounds()
}

// reviewDowntime catches up on firings of clustered jobs that were due while no agent was running, once the
// peers have reported. complete means that all reachable peers have. It returns the delay until the next call.
func (d *Dispatcher) reviewDowntime(others history.Seen, complete bool) (again time.Duration) {
	if d.caughtUp {
		return clockCheckWatched
	}
	until := d.previous.Until
	if d.elect {
		if !d.hasQuorum() || !d.view.Settled() {
			d.quorumSince = time.Time{}
			return clockCheckWatched // the view changes first
		}
		if d.quorumSince.IsZero() {
			d.quorumSince = time.Now()
		}
		if !complete && time.Since(d.quorumSince) < othersWait {
			return othersWait / 30
		}
		if !until.IsZero() && others.Until.After(until) {
			until = others.Until
			for _, e := range d.owing {
				e.owed.stale = d.needsClaim(e.job)
			}
		}
		for _, o := range others.Owed {
			d.adoptOwed(o)
		}
		for job, firings := range others.Open {
			for _, at := range firings {
				if at.Before(d.startedAt) {
					d.onReminder(job, at)
				}
			}
		}
		to := earliest(d.startedAt, others.Since)
		d.catchUp(true, until, to)
	}
	d.caughtUp, d.recheck = true, true
	d.saveJobs()
	return 0
}

// owingEntry returns the entry of the job that owes o; nil if the job was changed since, and owes it no more.
func (d *Dispatcher) owingEntry(o history.Owed) *entry {
	e := d.configured(o.Job)
	if e == nil || !e.job.Enabled || !e.job.catchesUp() && !e.job.limited() || e.job.ScheduleSum() != o.Schedule {
		return nil
	}
	return e
}

// adoptOwed copies another node's owed firings from before this agent started.
func (d *Dispatcher) adoptOwed(o history.Owed) {
	e := d.owingEntry(o)
	if e == nil {
		return
	}
	for _, s := range firingSet(o.Spans).before(e.job, d.startedAt) {
		d.owe(e, s.First, s.Last)
	}
}

// catchUp handles the firings between from and to, when no agent was running. shared selects either the
// jobs that run on one node of the cluster or all other jobs.
func (d *Dispatcher) catchUp(shared bool, from, to time.Time) {
	if from.IsZero() {
		return
	}
	for _, e := range d.jobs {
		job := e.job
		if !job.Enabled || job.Schedule.Reboot() || job.step() || d.ignores(job) || d.needsClaim(job) != shared || !d.previous.Knows(job.ScheduleSum()) {
			continue
		}
		since := from
		if last := d.newestFiring(e); !shared && last.After(since) {
			since = last // the agent was killed before it stored its progress
		}
		first, last := job.following(since), job.Schedule.Prev(to, job.Location)
		if first.IsZero() || last.Before(first) {
			continue
		}
		list := d.unpaused(job, firingSet{{First: first, Last: last}})
		if p, ok := d.cfg.History.Pause(e.name); ok { // no other node was running either
			list = list.without(job, p.Since, p.Period().Last)
		}
		if shared && !job.catchesUp() { // an open firing holds back the stored progress, while later ones run
			for _, r := range d.knownRuns(e) {
				if list.has(r.Firing) && job.firesAt(r.Firing) {
					list = list.without(job, r.Firing, r.Firing)
				}
			}
		}
		// This process may know the newest firings from a reminder. Those get their own outcome.
		for len(list) > 0 && !job.catchesUp() && (d.opened.get(keyOf(e.name, list.last())) != nil || d.claimed.has(e.name, list.last())) {
			list = list.before(job, list.last())
		}
		switch {
		case len(list) == 0:
		case job.catchesUp():
			for _, s := range list {
				d.owe(e, s.First, s.Last)
			}
		case shared:
			x := d.open(firing{entry: e, at: list.last(), first: list.first(), count: list.count(job), trigger: TriggerSchedule}, downtime)
			if x != nil {
				// A peer that is reminded before the deadline would start the newest of them.
				x.givenUp, x.remind = true, x.until.Add(propagationDelay)
			}
		default:
			d.missOwed(e, list, downtime, true)
		}
	}
}

// newestFiring returns the newest firing of a job that this node has a record of.
func (d *Dispatcher) newestFiring(e *entry) (at time.Time) {
	if last, ok := d.cfg.History.LastRun(e.name); ok {
		at = last.Firing
	}
	for _, inst := range e.instances { // of the previous agent
		at = later(at, inst.at)
	}
	return at
}
