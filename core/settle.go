package core

import "slices"

// settle turns ended work into outcomes and retries, and closes the rounds that are over.
func (p *planner) settle() {
	for r, w := range p.state.Rounds.all() {
		if w.Phase == Granted && w.Holder != p.in.Agent.Holder {
			p.acceptRecordedEnd(r, w)
		}
		if w.Phase == Granted && w.Holder != p.in.Agent.Holder {
			p.acceptRelease(r, w)
		}
		if w.Phase == Granted && p.isGone(r, w) {
			p.endRunOfGoneHolder(r, w)
		}
		if w.IsWaitingRetry() && p.chain.lane() == Shared {
			p.skipAttemptsMadeAlone(r, w)
		}
		if w.Phase == Ended {
			p.resolveRetries(r, w)
		}
	}
	for r, w := range p.state.Rounds.all() {
		if w.Phase == Ended {
			p.cancelSupersededPoll(r, w)
			p.conclude(r, w)
		}
	}
	p.closeRounds()
}

// endRunOfGoneHolder implements "if a node comes back without its data, is removed, or stays away for 24 hours, its run
// is lost, unless its end was recorded". It is also the last step of lostAfter.
func (p *planner) endRunOfGoneHolder(r *Round, w *Work) {
	record := p.recordedEnd(r, w)
	w.NoRetry = w.NoRetry || record.NoRetry
	if record.Result == Succeeded || record.Result == Failed {
		w.Finish(record.Result, p.in.Now)
	} else {
		w.lose(p.in.Now)
	}
}

// resolveRetries implements "a manual run that succeeds, or a cancellation, ends the pending retry". A
// backfill covers only one firing, so it ends only the retry in its own round; see replaceWork. In a chain
// with steps, retries in other rounds are never affected, and a trial affects none.
func (p *planner) resolveRetries(r *Round, ended *Work) {
	isBackfill := ended.Kind == Manual && r.Firing != 0
	if !ended.WasGranted || isBackfill || IsTrial(ended.Request) || len(p.chain.Jobs) != 1 {
		return
	}
	cancelledByUser := ended.Result == Cancelled && ended.Cause != Superseded
	repaired := ended.Result == Succeeded && ended.Kind == Manual
	if cancelledByUser || repaired {
		p.state.Rounds.endOtherRetries(r, ended, Resolved)
	}
}

// conclude adds the outcome of finished work to the outbox. It then replaces the work with a retry, or marks
// it as settled.
func (p *planner) conclude(r *Round, w *Work) {
	if !w.WasGranted && p.state.Fence.covers(r, w) {
		w.end(Unknown, Fenced) // A lost write may have started or ended this work.
	}
	j := p.chain.jobOf(r, w)
	retried := isRetried(r, w, j, w.Result)
	if isPoll := retried && j.Retry.Polls; !isPoll {
		p.updateLastFailure(r, w)
	}
	p.addOutcome(r, w, !retried)
	p.state.Repeats.noteEnd(w)
	if retried {
		*w = nextAttempt(r, w, j)
	} else {
		w.settle()
	}
}

// cancelSupersededPoll handles the case that a newer firing ended the polling while the node of the
// last poll was cut off. That node's record says "not yet" and does not cause a report, so the next
// poll must be recorded as cancelled.
func (p *planner) cancelSupersededPoll(r *Round, w *Work) {
	j := p.chain.jobOf(r, w)
	if j == nil || !j.Retry.Polls || j.isStep() {
		return
	}
	pollingWasEnded := w.NoRetry && (w.Result == Failed || w.Result == Lost)
	if pollingWasEnded && p.hasNewerFiring(r) && p.holderExpectsAnotherPoll(r, w) {
		p.addOutcome(r, w, false)
		*w = nextAttempt(r, w, j)
		w.end(Cancelled, Superseded)
	}
}

// hasNewerFiring reports whether the state has decided a firing after the round. This node's clock may not have reached
// that firing yet.
func (p *planner) hasNewerFiring(r *Round) bool {
	next := p.chain.Timetable.Next(r.Firing)
	return next != 0 && next <= p.state.Progress.Decided
}

// holderExpectsAnotherPoll reports whether the record of a poll announces a further poll that has not started.
func (p *planner) holderExpectsAnotherPoll(r *Round, w *Work) bool {
	announced := false
	for record := range p.in.Facts[w.Job].all {
		if record.Firing == r.Firing && record.RequestedAt == w.RequestedAt && record.Attempt > w.Attempt {
			return false // The node has gone on polling without a majority.
		}
		if record.RetryFollows && record.isOf(p.chain.run(r, w)) {
			announced = true
		}
	}
	return announced
}

// closeRounds removes the rounds that have nothing left to do.
func (p *planner) closeRounds() {
	open := p.state.Rounds[:0]
	for _, r := range p.state.Rounds {
		switch {
		case p.neverBegan(&r):
			p.state.recordNeverStarted(p.chain.Timetable, Span{r.Firing, r.Firing}, r.Work[0].Result)
		case !r.IsOver() || p.backfillWaitsFor(r.Firing):
			open = append(open, r)
		}
	}
	p.state.Rounds = open
}

// neverBegan reports whether all first jobs of a scheduled round were missed or skipped. Its steps then get no outcome,
// as if the firing had been dropped from the backlog.
func (p *planner) neverBegan(r *Round) bool {
	firstJobWasDropped := false
	for i := range r.Work {
		w := &r.Work[i]
		if w.WasGranted || !w.isScheduledFirstAttempt() {
			return false
		}
		j := p.chain.jobOf(r, w)
		isStep := j != nil && j.isStep()
		dropped := w.Phase == Settled && (w.Result == Missed || w.Result == Skipped)
		waitingStep := isStep && w.Phase == Waiting
		if !dropped && !waitingStep {
			return false
		}
		if dropped && !isStep {
			firstJobWasDropped = true
		}
	}
	return firstJobWasDropped
}

// backfillWaitsFor reports whether a pending backfill needs the results in the firing's round. The copy of the
// results in Request.Ended may be outdated.
func (p *planner) backfillWaitsFor(firing Time) bool {
	return slices.ContainsFunc(p.in.Requests, func(q Request) bool {
		return q.Action == Backfill && q.Firing == firing && q.Ended != nil
	})
}
