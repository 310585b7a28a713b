package report

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
)

const (
	// maxProblemPause is the longest pause between two rounds of attempts, unless the receiver asks for a longer one.
	maxProblemPause = time.Minute

	// A refused message is repeated less often, because a command that fails may have sent it anyway.
	minRefusalPause = 15 * time.Second
	maxRefusalPause = 15 * time.Minute

	// How long a message is retried if it is not the newest one about an open problem.
	supersededLifetime = 90 * time.Minute
	recoveryLifetime   = 24 * time.Hour
)

// unansweredPauses are the pauses after requests that were sent completely, but not answered. They grow quickly, because
// each attempt may have delivered a copy. The last pause repeats.
var unansweredPauses = []time.Duration{15 * time.Second, time.Minute, 4 * time.Minute, maxRefusalPause}

// Tracker connects a report of OnProblem to the cluster's record of its delivery. A receiver is identified by its
// name in the configuration. The methods may be called from any goroutine.
type Tracker interface {
	// Needs reports whether this node should still send the report to a receiver.
	Needs(receiver string) bool
	// Accepted records that a receiver has accepted the report.
	Accepted(receiver string)
	// PartlyAccepted records that a message has reached some recipients, and is still being retried for the others.
	PartlyAccepted()
	// TimedOut records that the report must not be repeated to a receiver, although it may not have arrived.
	TimedOut(receiver string)
	// Superseded reports whether there is a later message about the same problem.
	Superseded() bool
}

// outboxes holds the outbox of each receiver of OnProblem that has undelivered messages.
type outboxes struct {
	mu    sync.Mutex
	byKey map[outboxKey]*outbox
}

// outboxKey identifies a receiver. Each route has its own outboxes, so that a broken route does not delay the others.
type outboxKey struct{ route, kind string }

// outbox retries the messages of OnProblem to one receiver. It tries all of them in each round, so a message that
// keeps failing can only delay later messages about the same problems.
type outbox struct {
	reporter *Reporter
	key      outboxKey
	wake     chan struct{}
	added    []*problemMessage // guarded by outboxes.mu

	// Only the goroutine of the outbox uses the remaining fields.
	queue        []*problemMessage
	failedRounds int // since a message was last added or accepted
}

// problemMessage is a single problem or a list on its way to one receiver.
type problemMessage struct {
	outgoing
	members []*Report // the message holds their receipts
	err     error     // of the last attempt
	refused bool      // an immediate retry would fail in the same way
	retryAt time.Time // the earliest time of the next attempt
	counted bool      // the failure has been counted in Reporter.Failed
}

// post adds a message to the outbox of its receiver.
func (r *Reporter) post(d delivery, members []*Report) {
	for _, one := range members {
		one.Receipt.hold()
	}
	r.outboxes.mu.Lock()
	defer r.outboxes.mu.Unlock()
	key := outboxKey{members[0].route(), d.kind}
	b := r.outboxes.byKey[key]
	if b == nil {
		b = &outbox{reporter: r, key: key, wake: make(chan struct{}, 1)}
		if !r.queues.start(b.run) {
			return // The receipts stay open, so the next agent sends the message.
		}
		r.outboxes.byKey[key] = b
	}
	r.queues.pending.Add(1)
	o := outgoing{delivery: d, reporter: r, report: listOfProblems(members), queued: time.Now()}
	b.added = append(b.added, &problemMessage{outgoing: o, members: members})
	notify.Send(b.wake)
}

// run delivers messages until none is left or the Reporter stops.
func (b *outbox) run() {
	r := b.reporter
	for {
		stopping := r.running.Err() != nil
		if !b.collect() {
			return
		}
		b.tryAll()
		if len(b.queue) == 0 {
			continue
		}
		if stopping {
			r.cfg.Logger.Warn("a report was not delivered yet: it will be sent after the next start", "hook", string(OnProblem), "reporter", b.key.kind)
			return
		}
		pauses := r.limits.alertPauses
		pause := min(pauses[min(b.failedRounds, len(pauses)-1)], maxProblemPause)
		b.failedRounds++
		select {
		case <-time.After(max(pause, b.queue[0].rateLimit())):
		case <-b.wake:
		case <-r.running.Done():
		}
	}
}

// collect moves new messages to the queue. If the queue is empty, it removes the outbox and returns false.
func (b *outbox) collect() bool {
	all := &b.reporter.outboxes
	all.mu.Lock()
	defer all.mu.Unlock()
	select {
	case <-b.wake:
	default:
	}
	if len(b.added) > 0 {
		b.queue = append(b.queue, b.added...)
		b.added = nil
		b.failedRounds = 0
	}
	if len(b.queue) == 0 {
		delete(all.byKey, b.key)
	}
	return len(b.queue) > 0
}

// tryAll makes one round of attempts, oldest message first.
func (b *outbox) tryAll() {
	delayed := make(map[string]bool) // the problems with an earlier message, which a recovery must not overtake
	isDelayed := func(one *Report) bool { return delayed[one.Alarm.Check] }
	var left []*problemMessage
	for _, m := range b.queue {
		m.dropObsolete()
		isReady := len(m.members) > 0 && m.isDue() && !slices.ContainsFunc(m.members, isDelayed)
		if isReady && m.try() {
			b.failedRounds = 0
		}
		if len(m.members) == 0 {
			b.reporter.queues.pending.Add(-1)
			continue
		}
		left = append(left, m)
		if !m.refused && !m.partlyAccepted {
			for _, one := range m.members {
				delayed[one.Alarm.Check] = true
			}
		}
	}
	b.queue = left
	if i := slices.IndexFunc(left, (*problemMessage).isStuck); i >= 0 {
		b.reporter.undelivered.update(&left[i].outgoing, left[i].err)
	}
}

// isStuck reports whether the failure is more than a brief interruption, so that status should show it.
func (m *problemMessage) isStuck() bool {
	return m.refused || m.lacksSecret || m.failedAttempts >= attempts
}

func (m *problemMessage) rateLimit() time.Duration {
	return m.reporter.rateLimits.remaining(destination{m.kind, m.queueKey})
}

// isDue reports whether the message may be sent now. A stopping agent only makes first attempts.
func (m *problemMessage) isDue() bool {
	mayTry := m.failedAttempts == 0 || m.reporter.running.Err() == nil
	return mayTry && m.rateLimit() == 0 && !time.Now().Before(m.retryAt)
}

// dropObsolete removes the members that another node has delivered, and gives up on those that are too old.
func (m *problemMessage) dropObsolete() {
	var kept []*Report
	expired := false
	for _, one := range m.members {
		needed := one.Problem.Tracker.Needs(m.kind)
		if needed && !m.hasExpired(one) {
			kept = append(kept, one)
			continue
		}
		expired = expired || needed
		one.Receipt.Release()
	}
	switch {
	case len(kept) == len(m.members):
	case len(kept) > 0:
		m.report = listOfProblems(kept)
		m.send = nil
	case expired && !m.counted:
		m.reporter.fail(&m.outgoing, joinErrors(m.err, errTooLate))
	case !expired && m.isStuck() && !m.lacksSecret: // Without a message, this node cannot find out when the receiver is back.
		m.reporter.undelivered.update(&m.outgoing, nil)
	}
	m.members = kept
}

func (m *problemMessage) hasExpired(one *Report) bool {
	age := time.Since(m.queued)
	if age > supersededLifetime && one.Problem.Tracker.Superseded() {
		return true
	}
	return age > recoveryLifetime && one.recovered()
}

// try makes one attempt and reports whether the message is finished.
func (m *problemMessage) try() bool {
	r := m.reporter
	err := m.sendOnce()
	_, isTemporary := errors.AsType[*temporary](err)
	switch {
	case err == nil:
		r.undelivered.update(&m.outgoing, nil)
	case m.timedOut, m.partlyAccepted && !isTemporary:
		r.fail(&m.outgoing, err)
	case m.partlyAccepted:
		for _, one := range m.members {
			one.Problem.Tracker.PartlyAccepted()
		}
		fallthrough
	default:
		m.scheduleRetry(err)
		return false
	}
	for _, one := range m.members {
		if m.timedOut {
			one.Problem.Tracker.TimedOut(m.kind)
		} else {
			one.Problem.Tracker.Accepted(m.kind)
		}
		one.Receipt.Release()
	}
	m.members = nil
	return true
}

// sendOnce renders the message again for each attempt, so that a corrected secret takes effect. The exception is a message
// that some recipients have received, because its sender knows the remaining ones.
func (m *problemMessage) sendOnce() error {
	if m.send == nil || !m.partlyAccepted {
		if err := m.render(); err != nil || m.send == nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(m.reporter.ctx, maxDelivery)
	defer cancel()
	_, err := m.send(ctx)
	return err
}

// scheduleRetry records a failed attempt.
func (m *problemMessage) scheduleRetry(err error) {
	r := m.reporter
	wasStuck := m.isStuck()
	m.failedAttempts++
	m.err = err
	t, isTemporary := errors.AsType[*temporary](err)
	m.refused = !isTemporary && !m.lacksSecret
	switch {
	case m.refused:
		m.retryAt = time.Now().Add(min(max(time.Since(m.queued)/4, minRefusalPause), maxRefusalPause))
	case isTemporary && t.rateLimited:
		r.rateLimits.extend(destination{m.kind, m.queueKey}, min(max(t.after, r.limits.pauses[0]), maxDelivery))
	case isTemporary && t.unanswered:
		pause := unansweredPauses[min(m.unanswered, len(unansweredPauses)-1)]
		m.retryAt = time.Now().Add(max(pause, min(t.after, maxRetryAfter)))
		m.unanswered++
	case isTemporary:
		m.retryAt = time.Now().Add(min(t.after, maxRetryAfter))
	}
	// The message may be retried forever, so a lasting failure is counted now. Otherwise monitoring of the failure
	// counter would miss it.
	isLasting := !isTemporary || m.failedAttempts >= alertAttempts || m.unanswered >= len(unansweredPauses)
	if isLasting && !m.counted && r.ctx.Err() == nil {
		m.counted = true
		r.fail(&m.outgoing, err)
	}
	if m.isStuck() && !wasStuck {
		r.cfg.Logger.Warn("a report is delayed: still trying", m.logFields(err)...)
	}
}
