package core

import (
	"cmp"
	"slices"
)

// load is what a job has in all rounds.
type load struct {
	mine      []Run // held by this node
	elsewhere bool  // held by another one that is alive
	silent    bool  // held by one that is not
	retrying  bool
	owing     bool // see catchingUp
	waiting   int  // first attempts that the pass has yet to reach
	fits      bool // see overflows
	queued    bool // the pass has left an older attempt waiting for its slots or its assignment
	behind    bool // or an older one that is owed, for any reason
}

func (l *load) running() bool { return len(l.mine) > 0 || l.elsewhere }

// newLoad returns the load that a job has outside of the state. Replace ends such runs of its own node when it starts.
func (p *planner) newLoad(job string) *load {
	j := p.chain.job(job)
	return &load{elsewhere: j != nil && (j.Concurrency == Forbid && p.Busy(p.chain.Key, job) || j.Concurrency == Replace && p.ManualElsewhere(p.chain.Key, job))}
}

// loads returns the load of each job that has work.
func (p *planner) loads() map[string]*load {
	loads := make(map[string]*load, len(p.chain.Jobs))
	for r, w := range p.all() {
		if loads[w.Job] == nil {
			loads[w.Job] = p.newLoad(w.Job)
		}
		l := loads[w.Job]
		switch l.owing = l.owing || p.catchingUp(w); {
		case w.Held() && w.Holder == p.Me:
			l.mine = append(l.mine, p.run(r, w))
		case w.Held() && p.Presence(w.Holder) == Alive:
			l.elsewhere = true
		case w.Held():
			l.silent = true
		case w.Waiting() && w.Attempt > 1:
			l.retrying = true
		case w.Waiting():
			l.waiting++
		}
	}
	return loads
}

// grant goes through the waiting work, oldest first. It ends what will never start, and grants what is ready.
// It reports whether any work has ended, after which others may be ready.
func (p *planner) grant() (ended bool) {
	p.queued = nil
	loads := p.loads()
	for r, w := range p.all() {
		if !w.Waiting() {
			continue
		}
		j, l := p.chain.jobOf(r, w), loads[w.Job]
		if w.Attempt == 1 {
			l.waiting--
		}
		if j != nil && j.catchesUp() && w.Attempt == 1 && w.Request == 0 && !w.Owed && !w.Replaces && p.decides(j) &&
			p.takesTurn(p.chain, j, r.Firing, l.owing || w.Last || p.afterBacklog(r, j), l.waiting > 0 || p.Backlog.last() > r.Firing) { // it may have waited in its round
			p.owe(w, j, r.Firing)
			l.owing = true
		}
		if w.Result, w.Cause = p.verdict(r, w, j, l); w.Result != 0 {
			if ended = true; (w.Cause == Superseded || w.Cause == Overflow) && w.Attempt == 1 && j.limited() && p.Places.Of(w.Job) == 0 {
				p.Places.set(p.chain, w.Job, r.Firing)
			}
			continue
		}
		if p.decides(j) {
			p.wakeAfter(w.Until)
		}
		if !p.ready(r, w, j, l) {
			l.behind = l.behind || w.Owed
			continue
		}
		ours, known := !p.moved(r, w), true
		if ours && w.Attempt == 1 && r.Firing != 0 && (w.Request == 0 || w.Once) {
			ours, known = p.assigned(w.Job, r.Firing)
		}
		if known && !ours {
			w.Result, w.Cause, ended = Skipped, Changed, true
			continue
		}
		if !known || j.limited() && !p.Slots.cover(p.run(r, w), j.Uses) {
			if l.queued = true; j.limited() {
				p.queued = append(p.queued, p.ticket(r, w, j))
			}
			continue
		}
		ended = p.hold(r, w, j) || ended
		l.mine = append(l.mine, p.run(r, w))
	}
	return ended
}

// verdict returns why waiting work will never start; 0 if it still may.
func (p *planner) verdict(r *Round, w *Work, j *Job, l *load) (Result, Cause) {
	switch {
	case p.fenced(r, w):
		return Unknown, Fenced
	case w.Attempt > 1 && (j == nil || j.Disabled || j.Unable && p.role(j) == Here):
		return Cancelled, Changed
	case j == nil || j.Disabled:
		return Missed, Changed
	case w.Attempt > 1 && p.Mended(p.run(r, w)) > max(r.Firing, w.Asked):
		return Cancelled, Resolved
	case w.Attempt > 1 && w.Request == 0 && p.overtaken(r, j):
		return Cancelled, Superseded
	case w.Attempt > 1:
		return 0, 0
	}
	settled, obstacle := p.chain.upstream(r, w, j)
	// The round of a newer firing may be over, if that was early or this one's grant came back unused.
	passed := func() bool {
		newest := p.chain.Timetable.Prev(min(p.Decided, p.Now))
		return newest > max(r.Firing, p.Since) && !p.paused(j.Name, newest) && !p.Jumped.Has(newest)
	}
	switch {
	case !w.Forced && p.chain.displaced(r, j):
		return Skipped, Changed
	case obstacle != 0:
		return obstacle, Upstream
	case !p.decides(j): // only the owner knows its own pauses
	case w.Request == 0 && !j.step() && p.paused(j.Name, r.Firing):
		return Skipped, Paused
	case j.Unable && settled && p.role(j) == Here:
		return Missed, Changed
	case w.Forced:
	case p.apart && p.chain.Sole && !j.step() && !j.queues() && w.Request == 0 && !w.Replaces && r.Firing <= p.Started: // as in trim
		return Missed, Down
	case w.Until != 0 && p.Now > w.Until:
		return Missed, p.lateCause(j)
	case l.waiting >= p.chain.MaxWaiting && settled && p.overflows(j, l),
		j.step() && l.waiting >= MaxWork/len(r.Work):
		return Missed, Overflow
	case j.step() && settled && j.OnlyIfLastSucceeded && p.LastFailed(j.Name, p.Halts.Of(j.Name)) && !l.running() && !l.retrying:
		return Missed, LastFailed
	case j.step():
	case w.Owed && j.OnMissed == RunOnce && (l.waiting > 0 || p.Backlog.last() > r.Firing || (w.Last || p.apart) && passed()):
		return Missed, Superseded
	case w.Owed && (l.running() || l.retrying):
	case j.OnlyIfLastSucceeded && p.LastFailed(j.Name, p.Halts.Of(j.Name)):
		return Skipped, LastFailed
	case w.Owed:
	case j.Concurrency == Forbid && (l.running() || l.queued), j.Concurrency == Replace && l.elsewhere && !w.Replaces:
		return Skipped, Running
	case j.Concurrency == Replace && (l.waiting > 0 || w.Last && passed()):
		return Skipped, Superseded
	}
	return 0, 0
}

// overflows reports whether too many rounds have reached a job. Their number does not rise during a pass.
func (p *planner) overflows(j *Job, l *load) bool {
	l.fits = l.fits || p.chain.reached(p.Rounds, j) <= p.chain.MaxWaiting
	return !l.fits
}

// ready reports whether waiting work lacks at most its slots.
func (p *planner) ready(r *Round, w *Work, j *Job, l *load) bool {
	if settled, _ := p.chain.upstream(r, w, j); !settled || j.Approval || p.role(j) != Here {
		return false
	}
	if w.From > p.Now+max(j.Retry.MaximumDelay, j.CatchUpDelay, RequestLimit)+SetBack { // the clocks were ahead, or the delay was longer
		if w.From = p.Now; w.Attempt > 1 {
			w.From += j.Retry.delay(Run{Job: w.Job, Firing: r.Firing, Attempt: w.Attempt - 1})
		}
	}
	p.wakeAt(w.From)
	switch inTurn := j.step() && !w.Forced || w.Owed; {
	case w.From > p.Now, l.queued, w.Attempt == 1 && w.Request == 0 && (w.Owed || j.limited()) && p.afterBacklog(r, j),
		!w.Forced && p.paused(j.Name, p.Now), inTurn && slices.Contains(p.yields, j.Name):
		return false
	case inTurn && (l.running() || (l.retrying || l.behind) && w.Attempt == 1 || j.step() && (l.silent || p.Busy(p.chain.Key, j.Name))):
		return false
	case j.Concurrency == Replace && len(l.mine) > 0 && w.Attempt == 1:
		// It starts when they have ended, however long that takes.
		p.out.Cancels, w.Until, w.Replaces = append(p.out.Cancels, l.mine...), 0, true
		for _, old := range p.all() { // one that has timed out fails
			old.Last = old.Last || old.Job == w.Job && old.Holder == p.Me && old.Held()
		}
		return false
	}
	return j.Concurrency == Allow || !l.running()
}

func (p *planner) ticket(r *Round, w *Work, j *Job) Ticket {
	return Ticket{Run: p.run(r, w), Holder: p.Me, Uses: j.Uses, Due: max(cmp.Or(p.Places.Of(w.Job), r.Firing), w.Asked, w.From)}
}

// hold grants work to this node. A new firing ends the retries of those before it; hold reports whether it
// has ended one that was waiting.
func (p *planner) hold(r *Round, w *Work, j *Job) (ended bool) {
	token := max(p.State.Token, p.Input.Token)
	if p.Input.Token == 0 { // a lost state had only tokens from before the fence, and this work is after it
		token = max(token+1, uint64(max(min(r.earliest(w), p.Now), 0))*1000)
	}
	w.Holder, w.Token, p.State.Token = p.Me, token, token
	entry := Entry{Run: p.run(r, w), Asked: w.Asked, Token: token, Uses: j.Uses}
	p.out.Starts = append(p.out.Starts, Start{entry, w.Until, w.Owed, w.Manual})
	if j.limited() {
		p.out.Wants = append(p.out.Wants, p.ticket(r, w, j))
	}
	if w.Attempt == 1 && !w.Manual {
		p.Places.set(p.chain, w.Job, 0)
	}
	return w.Attempt == 1 && !w.Manual && !w.Forced && !j.step() && p.endRetries(r, w, Superseded)
}

// endRetries ends the retries of a job in all other rounds, and reports whether one was waiting. A firing supersedes
// only those before it.
func (s *State) endRetries(in *Round, by *Work, cause Cause) (ended bool) {
	for r, w := range s.all() {
		switch {
		case w == by || w.Job != by.Job, cause == Superseded && in.Firing != 0 && r.Firing > in.Firing:
		case w.Waiting() && w.Attempt > 1:
			w.Result, w.Cause, ended = Cancelled, cause, true
		case w.Holder != 0:
			w.Last = true
		}
	}
	return ended
}
