package core

import "slices"

// withheldOutcome is an outcome that another node may have recorded. The owner gives that record time to arrive, so
// that people get one report. It publishes the outcome only if a later write shows that it is still in the outbox.
type withheldOutcome struct {
	Outcome
	until Time // an uptime; 0 until the wait begins
}

// withheldUntil returns until when an outcome is withheld, or 0.
func (t *trackedChain) withheldUntil(o Outcome) Time {
	if i := slices.IndexFunc(t.withheld, func(w withheldOutcome) bool { return w.Outcome == o }); i >= 0 {
		return t.withheld[i].until
	}
	return 0
}

// publish passes on the new outcomes of a stored decision, if this node owns the state.
func (l *Loop) publish(t *trackedChain) {
	var published map[Outcome]bool
	var withheld []withheldOutcome
	for _, o := range t.decision.State.Outbox {
		if delivered, known := t.published[o]; known {
			put(&published, o, delivered)
			continue
		}
		if !t.decision.OwnsState {
			continue
		}
		until := t.withheldUntil(o)
		if until == 0 && l.otherNodeMayHaveRecord(t, o) {
			until = l.clock.Uptime + l.cluster.RecordDelay()
		}
		if until > l.clock.Uptime {
			withheld = append(withheld, withheldOutcome{o, until})
			continue
		}
		l.out.Publish = append(l.out.Publish, o)
		put(&published, o, false)
	}
	t.published, t.withheld = published, withheld
	t.wakeForWithheld(l.clock)
}

// otherNodeMayHaveRecord reports whether an earlier owner may have reported an outcome, or other nodes may have the
// record of the start of a lost run.
func (l *Loop) otherNodeMayHaveRecord(t *trackedChain, o Outcome) bool {
	inherited := o.isReportedByOwner() && slices.Contains(t.outboxBefore, o)
	lostElsewhere := o.Cause == NoTrace && o.Holder != l.agent.Holder
	return t.chain.lane() == Shared && (inherited || lostElsewhere)
}

func (t *trackedChain) wakeForWithheld(now Clock) {
	for _, o := range t.withheld {
		if left := o.until - now.Uptime; left > 0 {
			t.wake = sooner(t.wake, now.Wall+left)
		}
	}
}

// restartWithholding is for a node that no longer owns the state. The next owner may record what this one has withheld,
// so the wait begins anew if the state comes back.
func (t *trackedChain) restartWithholding(outbox Outbox) {
	t.withheld = slices.DeleteFunc(t.withheld, func(w withheldOutcome) bool { return !slices.Contains(outbox, w.Outcome) })
	for i := range t.withheld {
		t.withheld[i].until = 0
	}
}

// hasOutcomeToPublish reports whether the owner needs a write to pass on an outcome in its copy. Only outcomes that
// are known to be stored are published.
func (t *trackedChain) hasOutcomeToPublish(outbox Outbox, now Clock) bool {
	return slices.ContainsFunc(outbox, func(o Outcome) bool {
		if delivered, known := t.published[o]; known {
			return !delivered && !t.confirmed
		}
		return t.withheldUntil(o) <= now.Uptime
	})
}

// Delivered says that the records of outcomes would survive the loss of this node. The outcomes leave the state with
// its next write, or at once if another node would report them again.
func (l *Loop) Delivered(outcomes []Outcome) {
	for _, o := range outcomes {
		t := l.touch(o.Chain)
		if t.published == nil {
			continue
		}
		t.published[o] = true
		if o.isReportedByOwner() {
			t.mustWrite = true
		}
		if t.mustWrite || t.chain.isRemoved() { // The state of a removed chain can expire once its outbox is empty.
			t.changed = true
		}
	}
}
