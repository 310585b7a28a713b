package alarm

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/report"
)

// The record of a problem lists its undelivered messages, and for each the receivers that have accepted it. Any node
// with onProblem can therefore deliver what another node could not.

// takeoverDelay is how long a message must be undelivered before the next node tries. It is longer than the time
// limit of a shell reporter, which must not be repeated.
const takeoverDelay = time.Minute + listInterval

// Notification is the message that a problem has begun, is still open or is over.
type Notification struct {
	Alarm report.Alarm
	// If the problem is over, Problem contains only what its record stores.
	Problem  health.Problem
	Route    string // Route names the route whose receivers get the notification. It is "" for onProblem.report.
	Reminder bool
	Ending   health.Ending
	// LeftUndone is set for a recovery if firings are still undone; see health.List.LeftUndone.
	LeftUndone string
	// StillSilenced is set for a recovery if a silence would cover the problem again.
	StillSilenced bool
	// List is equal for the notifications that were first sent together. Repeating them as one list preserves its
	// report ID.
	List    int64
	Tracker report.Tracker
	// Done must be called once every receiver has accepted the notification, no longer needs it, or was given up.
	Done func()
}

// IsReplaced reports whether the notification resolves a folded alert whose problem continues in newer alerts.
func (n *Notification) IsReplaced() bool { return n.Ending == health.EndReplaced }

// messageID identifies a message on all nodes.
type messageID struct {
	recordID
	problem  string
	resolved bool
}

// transferState says what this process does about an undelivered message.
type transferState int

const (
	watching transferState = iota // The process waits for its turn.
	trying                        // The process has passed the message to its receivers.
	finished                      // The receivers of this process no longer need the message.
)

// transfer tracks the attempts of this process to deliver one message. problemWatcher.mu guards its fields.
type transfer struct {
	watcher *problemWatcher
	id      messageID
	state   transferState
	since   time.Time // since is when this process first saw the message.

	tried            map[string]bool // These receivers have not accepted the message from this process.
	accepted         bool            // A receiver has accepted the message from this process, or has timed out.
	acceptancesAtEnd int             // This is routeState.acceptances from when the transfer finished.
}

// unsentMessages returns the messages of a record that some receiver still needs, oldest first.
func unsentMessages(r history.Alarm) []message {
	if r.Notified || r.Problem == "" {
		return nil
	}
	messages := decodeMessages(r.Unsent)
	if len(messages) == 0 { // The history has reopened the record after a partition.
		return []message{{Problem: r.Problem, Resolved: r.Resolved}}
	}
	return messages
}

// storeUnsent replaces the undelivered messages of a record. mu is held.
func (w *problemWatcher) storeUnsent(r history.Alarm, messages []message) {
	r.Notified = len(messages) == 0
	r.Unsent = ""
	for _, m := range messages {
		r.Unsent += m.line()
	}
	r.Unsent = newestLines(r.Unsent)
	w.cfg.History.Alarms.Set(r)
}

// newestMessage returns the message about the present state of a record, if some receiver still needs it.
func newestMessage(r history.Alarm) (m message, unsent bool) {
	for _, m := range unsentMessages(r) {
		if m.isNewestOf(r) {
			return m, true
		}
	}
	return message{}, false
}

// isNotified reports whether the newest message of a record was sent to at least one receiver.
func isNotified(r history.Alarm) bool {
	m, unsent := newestMessage(r)
	return !unsent || m.wasSent()
}

// startTransfers returns the undelivered messages that this node should start to send now. position is this node's
// index in the order of senders. mu is held.
func (w *problemWatcher) startTransfers(position int, now time.Time) (notifications []Notification) {
	current := make(map[messageID]*transfer)
	for _, r := range w.cfg.History.Alarms.Select(hasUnsentMessages) {
		messages := w.deliverableMessages(r)
		if position == 0 && r.Resolved && len(messages) < len(unsentMessages(r)) {
			// The inhibited messages are obsolete.
			w.storeUnsent(r, messages)
		}
		record, _ := recordIDOf(&r)
		about := w.problemOf(r)
		due := false // Once a message is due, all later messages are due too.
		for _, m := range messages {
			id := messageID{record, m.Problem, m.Resolved}
			t := w.transfers[id]
			if t == nil {
				t = &transfer{watcher: w, id: id, since: now}
			}
			current[id] = t
			due = due || w.transferIsDue(t, r, &about, position, now)
			switch {
			case t.state == watching && due:
				t.state = trying
				t.tried = make(map[string]bool)
				notifications = append(notifications, Notification{
					Alarm:   report.Alarm{Check: about.Key, Problem: m.Problem, Resolved: m.Resolved},
					Route:   w.destination(r),
					Problem: about, Reminder: m.Reminder, Ending: m.Ending, LeftUndone: m.Reason, List: m.List, Tracker: t, Done: t.done,
					StillSilenced: m.Resolved && !m.Ending.JobIsGone() && w.isSilenced(r),
				})
			case t.state == finished && position == 0:
				t.removeMessage()
			}
		}
	}
	w.transfers = current
	return notifications
}

// transferIsDue reports whether it is this node's turn to send a message. mu is held.
func (w *problemWatcher) transferIsDue(t *transfer, r history.Alarm, about *health.Problem, position int, now time.Time) bool {
	_, authorRuns := w.role.Peers[r.By]
	switch waited := now.Sub(t.since); {
	case r.By == w.cfg.Process:
		return true
	case position < 0, !w.canEvaluate(about):
		return false
	case position == 0 && !authorRuns:
		return waited >= gatherTime || w.inRestartLoop(now)
	default: // The nodes take turns, so that only one of them sends if it can.
		return waited >= takeoverDelay+time.Duration(max(0, position-1))*gatherTime
	}
}

// wasTakenOver reports whether another node has delivered a message that this one could not. mu is held.
func (w *problemWatcher) wasTakenOver(now time.Time) (takenOver bool) {
	for _, t := range w.transfers {
		for receiver := range t.tried {
			if now.Sub(t.since) >= takeoverDelay && !t.isUnsentTo(receiver) {
				delete(t.tried, receiver)
				takenOver = true
			}
		}
	}
	return takenOver
}

// restartTransfers withdraws all messages from the receivers, so that the next list passes them to the receivers of
// a new configuration. mu is held.
func (w *problemWatcher) restartTransfers() {
	for id, t := range w.transfers {
		w.transfers[id] = &transfer{watcher: w, id: id, since: t.since}
	}
}

// find returns the record, its undelivered messages, and the index of this message among them or -1. mu is held.
func (t *transfer) find() (history.Alarm, []message, int) {
	r := t.watcher.problemRecord(t.id.key, t.id.route)
	messages := unsentMessages(r)
	return r, messages, slices.IndexFunc(messages, func(m message) bool { return m.Problem == t.id.problem && m.Resolved == t.id.resolved })
}

func (t *transfer) isUnsentTo(receiver string) bool {
	_, messages, i := t.find()
	return i >= 0 && !slices.Contains(messages[i].Accepted, receiver)
}

func (t *transfer) isWithdrawn() bool { return t.watcher.transfers[t.id] != t }

// Needs implements report.Tracker.
func (t *transfer) Needs(receiver string) bool {
	t.watcher.mu.Lock()
	defer t.watcher.mu.Unlock()
	if t.isWithdrawn() || !t.isUnsentTo(receiver) {
		return false
	}
	if r, _, _ := t.find(); !t.id.resolved && t.watcher.isSilenced(r) {
		// The silence began after the problems were last listed.
		delete(t.watcher.transfers, t.id)
		return false
	}
	t.tried[receiver] = true
	return true
}

// Superseded implements report.Tracker.
func (t *transfer) Superseded() bool {
	r := t.watcher.problemRecord(t.id.key, t.id.route)
	return r.Problem != t.id.problem || r.Resolved != t.id.resolved
}

// Accepted implements report.Tracker.
func (t *transfer) Accepted(receiver string) { t.finishReceiver(receiver, false) }

// TimedOut implements report.Tracker.
func (t *transfer) TimedOut(receiver string) { t.finishReceiver(receiver, true) }

// PartlyAccepted implements report.Tracker.
func (t *transfer) PartlyAccepted() {
	t.watcher.mu.Lock()
	defer t.watcher.mu.Unlock()
	if r, messages, i := t.find(); i >= 0 && !messages[i].PartlyAccepted {
		messages[i].PartlyAccepted = true
		t.watcher.storeUnsent(r, messages)
	}
}

// finishReceiver records that a receiver no longer needs the message. The receiver does not need earlier messages
// either, because they would contradict this one.
func (t *transfer) finishReceiver(receiver string, timedOut bool) {
	w := t.watcher
	w.mu.Lock()
	defer w.mu.Unlock()
	t.accepted = true
	delete(t.tried, receiver)
	r, messages, index := t.find()
	if index < 0 {
		return
	}
	if !timedOut {
		w.route(t.id.route).acceptances++
	} else if t.isUnsentTo(receiver) {
		messages[index].TimedOut = append(messages[index].TimedOut, receiver)
	}
	for i, m := range messages[:index+1] {
		if !slices.Contains(m.Accepted, receiver) {
			messages[i].Accepted = append(m.Accepted, receiver)
		}
		if earlier := w.transfers[messageID{t.id.recordID, m.Problem, m.Resolved}]; earlier != nil {
			delete(earlier.tried, receiver)
		}
	}
	w.storeUnsent(r, messages)
}

// done implements Notification.Done. If this node has not delivered the message to any receiver, the message stays in
// the record for the sending node, which may have more receivers.
func (t *transfer) done() {
	t.watcher.mu.Lock()
	defer t.watcher.mu.Unlock()
	t.state = finished
	t.acceptancesAtEnd = t.watcher.route(t.id.route).acceptances
	if t.accepted && !t.isWithdrawn() {
		t.removeMessage()
	}
}

// removeMessage removes the message and all earlier ones from the record. mu is held.
func (t *transfer) removeMessage() {
	if r, messages, i := t.find(); i >= 0 && !t.isUnconfirmed(r, messages[i]) {
		t.watcher.storeUnsent(r, messages[i+1:])
	}
}

// isUnconfirmed reports whether an open problem was given only to a command that timed out, and its route has not
// worked since. Such a message stays in the record, where it withholds the heartbeat. mu is held.
func (t *transfer) isUnconfirmed(r history.Alarm, m message) bool {
	isCurrent := r.Open() && m.isNewestOf(r)
	onlyTimedOut := m.wasSent() && !m.hasArrived()
	routeWorksAgain := t.watcher.route(t.id.route).acceptances > t.acceptancesAtEnd
	return isCurrent && onlyTimedOut && !routeWorksAgain
}
