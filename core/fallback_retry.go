package core

import "maps"

// Like a PreferLeader firing, a PreferLeader retry runs without a majority. If a retry in the shared state
// becomes due while the Fallback is active, the Alone lane borrows it by opening a round that contains only
// the retry. When the store recovers, the Alone lane drops the borrowed retries that have not started. The
// shared state then continues from the newest attempt in the history. Steps that depend on the job wait until
// the store has recovered.

// strandedRetries returns the pending retries in the local copy of a shared state, each in a separate round.
// The result includes retries of local runs whose failure could not be stored.
func strandedRetries(shared *Chain, s State, in Input) (stranded Rounds) {
	p := newPlanner(shared, s, in)
	p.reportOwnRuns()
	p.settle()
	for r, w := range p.state.Rounds.all() {
		if !w.IsWaitingRetry() || r.Firing == 0 { // Records identify attempts by their firing time.
			continue
		}
		c := &candidate{planner: p, round: r, work: w, job: shared.jobOf(r, w)}
		if c.reasonToEnd() == undecided && !waitsForBorrowedRetry(c) {
			stranded = append(stranded, Round{Firing: r.Firing, Work: []Work{*w}})
		}
	}
	return stranded
}

// borrowRetries opens a round for each stranded retry that is due.
func (p *planner) borrowRetries() {
	for _, r := range p.in.OtherLanes.StrandedRetries.clone() {
		retry := r.Work[0]
		p.wakeAt(retry.NotBefore)
		if retry.NotBefore > p.in.Now {
			continue
		}
		switch open := p.state.Rounds.At(r.Firing); {
		case open == nil:
			p.state.Rounds.Insert(r)
		case open.Of(retry.Job) == nil: // Another step of the round was borrowed before.
			open.Work = append(open.Work, retry)
		default:
			continue
		}
		p.out.Borrowed = append(p.out.Borrowed, Mark{retry.Job, r.Firing})
	}
}

func (c *candidate) isBorrowed() bool {
	return c.in.OtherLanes.Borrowed[Mark{c.work.Job, c.round.Firing}]
}

// borrowedRetryIsReturned ends a borrowed retry in the Alone lane once the shared state can run it again.
func borrowedRetryIsReturned(c *candidate) verdict {
	if c.chain.lane() == Alone && c.chain.Timetable.isNever() && c.isBorrowed() {
		return cancelled(Resolved)
	}
	return undecided
}

// waitsForBorrowedRetry holds back a retry in the shared state while this node's Alone lane has borrowed it or
// has its own retry of the firing, and while any node is running it.
func waitsForBorrowedRetry(c *candidate) bool {
	if c.chain.lane() != Shared || !c.work.isRetry() {
		return false
	}
	facts := c.in.Facts[c.work.Job]
	running := newestAloneAttempt(facts.Running, c.round, c.work)
	runsOnLiveNode := running != nil && (running.Contact != NoContact || facts.RunsHere)
	return c.isBorrowed() || c.isRetriedAlone() || runsOnLiveNode
}

// isRetriedAlone reports whether this node has also run the firing without a majority, and will retry it in that lane.
// Both retries would become due at the same time, and neither would see the run of the other.
func (c *candidate) isRetriedAlone() bool {
	r := c.in.OtherLanes.Alone.At(c.round.Firing)
	if r == nil || r.Firing == 0 {
		return false
	}
	twin := r.Of(c.work.Job)
	return twin != nil && twin.isRetry() && twin.Phase != Settled && twin.RequestedAt == c.work.RequestedAt
}

// skipAttemptsMadeAlone moves a waiting retry of the shared state past the attempts that ran in the Alone
// lane. Those attempts are already in the history, so they need no outcome.
func (p *planner) skipAttemptsMadeAlone(r *Round, w *Work) {
	record := newestAloneAttempt(p.in.Facts[w.Job].Ended, r, w)
	if record == nil {
		return
	}
	w.Attempt = record.Attempt
	w.NoRetry = record.NoRetry
	w.Finish(record.Result, record.Ended)
	if j := p.chain.jobOf(r, w); isRetried(r, w, j, w.Result) {
		*w = nextAttempt(r, w, j)
	} else {
		w.settle()
	}
}

// newestAloneAttempt returns the record of the newest attempt of w that ran in the Alone lane, or nil. It
// ignores attempts before w.Attempt.
func newestAloneAttempt(records []Record, round *Round, w *Work) (newest *Record) {
	attempt := w.Attempt
	for i, r := range records {
		sameWork := r.Firing != 0 && r.Firing == round.Firing && r.RequestedAt == w.RequestedAt
		if sameWork && r.AloneSince != 0 && r.Attempt >= attempt {
			newest, attempt = &records[i], r.Attempt
		}
	}
	return newest
}

// borrowed returns the retries that the Alone lane has borrowed from the named chain.
func (l *Loop) borrowed(name JobID) map[Mark]bool {
	if t := l.chains[Alone.Key(name)]; t != nil {
		return t.borrowed
	}
	return nil
}

// updateBorrowed remembers the retries that a stored decision has borrowed. The list is kept while the
// Fallback is active, because the copy of the shared state still shows those retries as waiting. Afterwards, it
// wakes the shared state, whose retries may have waited for the Alone lane.
func (l *Loop) updateBorrowed(t *trackedChain) {
	d := t.decision
	for _, retry := range d.Borrowed {
		put(&t.borrowed, retry, true)
	}
	if t.chain.lane() == Alone && t.chain.Timetable.isNever() {
		maps.DeleteFunc(t.borrowed, func(retry Mark, _ bool) bool { return d.State.Rounds.At(retry.At) == nil })
		l.Touch(Shared.Key(t.chain.name()))
	}
}
