package simulation

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/yacron2/yacron2/core"
)

// checker knows what really happened.
type checker struct {
	violations []string

	processes     []*process
	preferredRuns map[core.Run][]*process // without the key of their chain
	ran           map[core.Run]*process
	once          map[core.Run]bool // the firings that were started by their schedule, or by a backfill without Again
	replacers     map[core.Run]bool // those for which a run was cancelled
	heldUp        map[core.Run]bool // those that have waited for a backfill
	requests      map[uint64]*request
	decisions     map[Time]int // accepted for the approval of a firing

	outcomes  map[core.Run]core.Outcome // the history, in which Unknown and Lost never replace anything else
	delivered map[core.Run]bool         // with Attempt 0: a final outcome of the job in that round
	authors   map[core.Outcome][]author // of the misses, and of the skips for Forbid
	newest    map[string]core.State     // the newest proposal for each key
	changer   map[string]*agent         // its author; nil: it changed nothing
	writes    int                       // in the calm phase
	idle      int                       // those that changed nothing

	// What operators did.
	paused     map[core.JobID][]core.Span // until the end has reached all nodes
	awaiting   []Time
	latest     int // edition
	lastReload Time
	reloads    []core.Span            // while nodes had different editions, by any clock
	scheduled  map[string][]core.Span // when each key was written with a schedule
	configured int
	edit       core.Span // while the newest list of members was on its way to the nodes

	// The grounds for exceptions.
	holders     map[core.Holder]*node
	lostDisk    map[core.Holder]bool
	gone        map[core.Holder]Time // when a node last took it for gone
	wiped       Time                 // when a disk was last lost
	emptied     Time                 // when a node last started without one
	away        [machines]Time       // in total: down, frozen, or cut off from a majority in either direction
	claimed     map[claim]Time       // how long a node had been away when it first asked for a grant or a slot
	interrupted map[core.Run]bool    // the power failed under it, or its agent crashed between journal and start
	added       map[string]Time      // when a key was first proposed with a fence
	firstWrite  map[string]Time      // when it was first stored
	fence       map[string]Time
	cold        map[string]Time // since when a chain is planned that had no state
	excursion   core.Span       // when all clocks were ahead
}

// author is an agent that has added an outcome to a state.
type author struct {
	*agent
	at Time
}

type claim struct {
	core.Run
	holder core.Holder
}

type request struct {
	core.Request
	agent *agent
	at    Time
	reply core.Reply
}

func newChecker() checker {
	return checker{ran: map[core.Run]*process{}, once: map[core.Run]bool{}, requests: map[uint64]*request{}, decisions: map[Time]int{},
		outcomes: map[core.Run]core.Outcome{}, delivered: map[core.Run]bool{}, newest: map[string]core.State{},
		firstWrite: map[string]Time{}, preferredRuns: map[core.Run][]*process{},
		authors: map[core.Outcome][]author{}, changer: map[string]*agent{}, replacers: map[core.Run]bool{}, heldUp: map[core.Run]bool{},
		paused: map[core.JobID][]core.Span{}, scheduled: map[string][]core.Span{}, holders: map[core.Holder]*node{}, lostDisk: map[core.Holder]bool{}, claimed: map[claim]Time{},
		gone: map[core.Holder]Time{}, interrupted: map[core.Run]bool{}, added: map[string]Time{}, fence: map[string]Time{}, cold: map[string]Time{}}
}

func (w *world) check(ok bool, rule string, about any) {
	if !ok && !w.excused(rule) {
		w.addToTrace("VIOLATION", rule, about)
		w.violations = append(w.violations, fmt.Sprintf("%s at %d: %+v", rule, w.time, about))
	}
}

func attempt(r core.Run, job core.JobID, n int) core.Run { r.Job, r.Attempt = job, n; return r }

func within(spans []core.Span, from, to Time) bool {
	return slices.ContainsFunc(spans, func(s core.Span) bool { return s.First <= to && from <= s.Last })
}

// absent reports whether a holder has lost its disk, or was away for about so long since it asked for a run.
func (w *world) absent(run core.Run, h core.Holder, long Time) bool {
	before, asked := w.claimed[claim{run, h}]
	return asked && (w.lostDisk[h] || w.away[w.holders[h].index]-before >= long-5*electEvery)
}

// fenced reports whether a state that had the round may have been lost. For requestedAt, see core.Work.
func (w *world) fenced(r core.Run, requestedAt Time) bool {
	if q := w.requests[r.Request]; q != nil {
		return min(q.At, cmp.Or(requestedAt, q.At)) <= w.fence[r.Chain]
	}
	return r.Firing <= w.fence[r.Chain]
}

// proposed sees each value before it is sent to the store.
func (w *world) proposed(a *agent, key string, before, next []byte, fence Time, err error) {
	w.check(err == nil, "unreadable state", key)
	if w.isSpoiled(core.JobID(key)) {
		return
	}
	// An owner confirms a change of another node with one write, and each request is a write.
	unchanged, confirms := bytes.Equal(before, next), cmp.Or(w.changer[key], a) != a
	if w.changer[key] = a; unchanged {
		w.changer[key] = nil
	}
	if w.time > calmFrom {
		if w.writes++; unchanged && !confirms && key != "prepare" {
			w.idle++
			w.addToTrace("idle write", a.name, key)
		}
	}
	if fence > w.fence[key] {
		// A member that has never had a key can't tell that from a loss. Its horizon is older than the key, unless
		// it was restarted since: its age leaves out the downtime, and the time after its last sync.
		w.added[key] = cmp.Or(w.added[key], a.now())
		restarted := func(n *node) bool {
			return slices.Contains(a.gossip.Members().Nodes, n.name) && n.disk != nil && n.disk.cells[key].Value == nil &&
				(n.agent == nil || fence <= n.agent.booted+3*skew)
		}
		lost := w.wiped != 0 || w.deaths > w.size/2 || fence <= w.emptied+15_000 || fence < w.added[key] ||
			w.ahead && fence-w.shift() < w.added[key] || slices.ContainsFunc(w.nodes, restarted)
		// A step gets its state when it first runs. During a change of its owner, two nodes may compete for that write.
		written := w.firstWrite[key] != 0 && w.time > w.firstWrite[key]+electEvery
		w.check(lost && (!w.quiet || w.time < faultsFrom || !written && key != core.SlotsKey), "fence without cause", key)
		w.fence[key] = fence
	}
	if key == core.SlotsKey {
		return
	}
	old, _ := core.Decode(key, before)
	s, _ := core.Decode(key, next)
	w.check(s.IsPlausible(key), "voters would refuse this state from a confined worker", key)
	w.checkBackfills(key, &old, &s)
	if w.newest[key] = s; old.Progress.IsNew() {
		w.cold[key] = max(w.cold[key], s.Progress.Since)
	}
	if verbose {
		fmt.Printf("%d %s proposes %s fence %d: %+v\n", w.time, a.name, key, fence, s)
	}
	for _, o := range s.Outbox {
		if (o.Result == core.Missed || o.Cause == core.Running) && !slices.Contains(old.Outbox, o) {
			w.authors[o] = append(w.authors[o], author{a, w.time})
			cannotRun := w.jobs[o.Job].second || a.lacks[string(o.Job)] != ""
			w.check(cannotRun || o.Cause != core.Changed || !within(old.Backlog.Firings, o.First, o.Firing), "an edit dropped the backlog", o)
		}
	}
	for _, r := range s.Rounds {
		for _, x := range r.Work {
			c := claim{core.Run{Chain: key, Job: x.Job, Firing: r.Firing, Request: x.Request, Attempt: x.Attempt}, x.Holder}
			if x.Holder == a.disk.holder && x.Phase == core.Granted {
				a.offered = append(a.offered, c.Run)
			}
			if _, known := w.claimed[c]; !known && x.Holder == a.disk.holder {
				w.claimed[c] = w.away[a.index]
				isManual := x.Kind == core.Manual && x.Attempt == 1
				w.check(a.roles[x.Job] == core.Owner || isManual || a.mayTakeRetry(&x), "granted by another than the owner", c)
			}
		}
	}
}

func (w *world) answered(a core.Answer) {
	q := w.requests[a.ID]
	w.addToTrace("answer", a)
	w.check(q.reply == 0, "two answers", q.Request)
	if q.reply = a.Reply; a.Reply == core.Accepted && (q.Action == core.Approve || q.Action == core.Reject) {
		w.decisions[q.Firing]++
		key := w.chainOf[q.Job].key() // The approval may have been in both of its chains.
		repeats := w.repeats(key, q.Firing) + w.repeats(renamed+key, q.Firing)
		w.check(w.decisions[q.Firing] <= 1+repeats || w.fenced(core.Run{Chain: q.Chain, Firing: q.Firing}, 0), "two decisions", q.Request)
	}
}

// repeats counts the requests that may have added a round for a firing.
func (w *world) repeats(chain string, firing Time) (n int) {
	for _, q := range w.requests {
		if q.Chain == chain && q.Firing == firing && (q.Action < core.Approve || q.Again) {
			n++
		}
	}
	return n
}

func (w *world) started(p *process) {
	run, j, q, n := p.Run, w.jobs[p.Job], w.requests[p.Request], p.node
	w.addToTrace("start", n.name, run, p.Token)
	w.digest(n.name, run, p.Token)
	if w.isSpoiled(run.Job) {
		return
	}
	w.check(!w.isSpoiled(core.JobID(run.Chain)), "started by a forged state", run)
	if j.preferLeader {
		w.startedPreferred(p)
		return
	}
	edited := w.chainOf[j.ID].periods[0] != w.chainOf[j.ID].periods[1] // That ends the delay, and so does a repeat.
	w.check(w.splay == 0 || n.now() >= run.Firing+w.splay || edited || w.repeats(run.Chain, run.Firing) > 0, "before its splay", run)
	w.check(w.ran[run] == nil, "twice", run)
	once := core.Run{Job: run.Job, Firing: run.Firing}
	if n.zone != 0 { // the same local time
		once.Firing = every(w.chainOf[run.Job].periods[n.edition]).Prev(run.Firing)
	}
	if run.Attempt == 1 && !j.step() && (q == nil || q.Firing != 0 && !q.Again && q.Action < core.Approve) {
		// A cluster that has lost all of a state can't know what ran before.
		// The caller of StartRound checks that the instant has no round that is over.
		w.check(!w.once[once] || q != nil && (run.Firing <= w.cold[run.Chain] || q.Action == core.StartRound), "twice", run)
		w.once[once] = true
	}
	if step := attempt(once, run.Job, 1); run.Attempt == 1 && j.step() && q == nil {
		w.check(!w.once[step], "twice", run)
		w.once[step] = true
	}
	w.check(q == nil || q.reply <= core.Accepted || q.reply == core.Unconfirmed, "a refused request ran", run)
	w.check(run.Firing <= w.time+2*skew || w.ahead && w.time >= w.excursion.First && run.Firing <= w.excursion.Last+w.shift()+skew ||
		q != nil, "early", run)
	if q == nil && run.Attempt == 1 {
		mayWait := func(j *core.Job) bool { return queues(j) || j.Concurrency == core.Replace }
		w.check(j.step() || j.ever(mayWait) || n.now() <= run.Firing+deadline || w.heldUp[run], "after the deadline", run)
		w.check(j.step() || !slices.ContainsFunc(n.pauses[j.ID], func(x pause) bool {
			return x.heard != 0 && x.heard < p.plan.at && x.First <= run.Firing+w.splay && run.Firing+w.splay <= min(x.Last, w.pauseEnd(j.ID, x.First))
		}), "ran in a pause", run)
	}
	w.checkOrder(p, j, q)
	w.checkOverlap(p, j)
	w.processes, w.ran[run] = append(w.processes, p), p
}

// pauseEnd returns the last instant that is certainly part of the pause with a start.
func (w *world) pauseEnd(job core.JobID, first Time) Time {
	i := slices.IndexFunc(w.paused[job], func(s core.Span) bool { return s.First == first })
	return w.paused[job][i].Last - 3000 - skew
}

// checkOrder checks that a retry follows a failure, and a step the jobs before it.
func (w *world) checkOrder(p *process, j *job, q *request) {
	run := p.Run
	if run.Attempt > 1 {
		previous := attempt(run, run.Job, run.Attempt-1)
		lost := w.outcomes[previous].Result == core.Lost || w.mayBeLost(previous)
		allowed := j.ever(func(j *core.Job) bool { return run.Attempt <= 1+j.Retry.Maximum })
		w.check(allowed && (w.ran[previous] != nil && w.ran[previous].result == core.Failed && !w.ran[previous].noRetry || lost && len(w.chainOf[j.ID].jobs) > 1),
			"retry without a failure", run)
	}
	if q != nil && (q.Job == j.ID || slices.Contains(q.With, j.ID)) {
		w.check(q.Again || q.Firing == 0 || j.ID != "send" || w.approved(q.Firing), "a backfill passed an approval", run)
		return
	}
	for _, name := range j.After {
		running := w.repeats(run.Chain, run.Firing) == 0 && slices.ContainsFunc(w.processes, func(before *process) bool {
			return before.Job == name && before.Firing == run.Firing && before.result == 0 && !w.mayBeLost(before.Run)
		})
		w.check(w.succeeded(name, run.Firing) || j.AllDone && !running, "out of order", run)
	}
}

// succeeded reports whether a job has ever succeeded for a firing.
func (w *world) succeeded(job core.JobID, firing Time) bool {
	return w.jobs[job].Approval && w.approved(firing) || slices.ContainsFunc(w.processes, func(p *process) bool {
		return p.Job == job && p.Firing == firing && p.result == core.Succeeded
	})
}

func (w *world) approved(firing Time) bool {
	for _, q := range w.requests {
		if q.Action == core.Approve && q.Firing == firing && (q.reply <= core.Accepted || q.reply == core.Unconfirmed) {
			return true
		}
	}
	return false
}

// mayBeLost reports whether there is a reason to record a run as lost.
func (w *world) mayBeLost(run core.Run) bool {
	for h := range w.holders {
		if w.absent(run, h, goneAfter) {
			return true
		}
	}
	return w.interrupted[run]
}

// checkOverlap checks Forbid, Replace, the order of the rounds of a step, and the limits. A run does not count
// if its holder is absent, or if the state that names it may be lost.
func (w *world) checkOverlap(p *process, j *job) {
	others := func(long Time, livesInState bool, match func(*process) bool) (n int) {
		for _, o := range w.processes {
			stateLost := w.store == gossip && !w.rolling && (w.wiped != 0 || w.deaths > w.size/2) &&
				w.fenced(o.Run, 0) && livesInState
			if o.result == 0 && match(o) && !stateLost && !w.absent(o.Run, o.holder, long) && !w.absent(p.Run, p.holder, long) {
				n++
			}
		}
		return n
	}
	if j.Concurrency != core.Allow && j.edited == nil {
		// Replace ends only the runs of its own node, and does not refuse a manual start.
		excludes := func(o *process) bool {
			granted := p // the later one
			if o.Token > p.Token {
				granted = o
			}
			q := w.requests[granted.Request]
			return o.Job == p.Job && (j.Concurrency == core.Forbid || q == nil || q.Job != j.ID || o.holder == p.holder)
		}
		counted := Time(suspectAfter)
		switch {
		case j.Concurrency != core.Forbid:
		case j.PreferLeader:
			counted = silentAfter
		default:
			counted = goneAfter
		}
		w.check(others(counted, true, excludes) == 0, "overlap", p.Run)
	}
	if p.kind == core.CatchUp && j.edited == nil {
		// With Allow, a job that has moved to another chain does not wait for its runs in the former chain.
		alsoCatchesUp := func(o *process) bool { return o.Chain == p.Chain && o.Job == p.Job && o.kind == core.CatchUp }
		w.check(others(suspectAfter, true, alsoCatchesUp) == 0, "catch-up runs overlap", p.Run)
	}
	if slices.Contains(p.Uses, cpu) {
		w.checkNodeLimit(p)
		return
	}
	for _, limit := range p.Uses {
		uses := func(o *process) bool {
			// A holder that was gone before it took a slot stays gone if the state that shows this is lost.
			unseen := o.plan.at <= w.fence[core.SlotsKey] && w.gone[o.holder] >= o.plan.at
			return slices.Contains(o.Uses, limit) && !unseen
		}
		w.check(others(goneAfter, false, uses) < sizes[min(1, w.lastReload)][limit], "over the limit", p.Run)
	}
}
