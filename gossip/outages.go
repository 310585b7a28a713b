package gossip

import (
	"errors"
	"net"
	"slices"
	"sync"
	"time"
)

const (
	// A timeout was a false alarm if the same process returns within falseAlarmWithin.
	falseAlarmWithin = time.Minute
	// outagesKept is how long a link remembers a timeout, and how long it stays patient after a false alarm.
	outagesKept = time.Hour
	maxOutages  = 100
)

// outages records the timeouts of one link. A link that has recently raised a false alarm is patient: its sessions get
// longer timeouts, so that a busy network does not move jobs back and forth.
type outages struct {
	mu           sync.Mutex
	current      outage // zero while the link works
	patientUntil time.Time
	timeouts     []time.Time // of past outages, oldest first
}

// outage lasts from the end of a session until the next successful exchange.
type outage struct {
	instance string
	at       time.Time // when the latest session ended
	timedOut bool
}

// sessionEnded begins an outage, or continues the current one.
func (o *outages) sessionEnded(instance string, reason error, now time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if isTimeout(reason) || !o.current.timedOut {
		o.current = outage{instance: instance, at: now, timedOut: isTimeout(reason)}
	}
}

// sessionOpened decides whether the current outage was a false alarm. peerTimedOut means that the other end has closed
// the previous session because of a timeout.
func (o *outages) sessionOpened(instance string, peerTimedOut bool, now time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if instance != o.current.instance {
		o.current = outage{}
		return
	}
	o.current.timedOut = o.current.timedOut || peerTimedOut
	if o.current.timedOut && now.Sub(o.current.at) <= falseAlarmWithin {
		o.patientUntil = now.Add(outagesKept)
	}
}

// exchanged ends the current outage, if any.
func (o *outages) exchanged() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.current.timedOut {
		o.timeouts = append(o.timeouts, o.current.at)
		o.timeouts = o.timeouts[max(len(o.timeouts)-maxOutages, 0):]
	}
	o.current = outage{}
}

// timedOut reports whether the link is down because of a timeout.
func (o *outages) timedOut() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.current.timedOut
}

func (o *outages) patient(now time.Time) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return now.Before(o.patientUntil)
}

func (o *outages) recentTimeouts(now time.Time) []time.Time {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(o.timeouts), func(at time.Time) bool { return now.Sub(at) > outagesKept })
}

// isTimeout reports whether a session or a request has failed because the peer did not respond in time.
func isTimeout(err error) bool {
	if failure, ok := errors.AsType[net.Error](err); ok && failure.Timeout() {
		return true
	}
	return errors.Is(err, errUnacknowledged) || errors.Is(err, errUnanswered)
}

// Timeouts returns when this node's link to each other node has timed out in the last hour, by node name and oldest
// first. An outage is listed once, and only after the same process has returned, so restarts do not count. Each node has
// between 1 and 100 entries.
func (m *Manager) Timeouts() map[string][]time.Time {
	byNode := make(map[string][]time.Time)
	for _, l := range m.links() {
		if times := l.outages.recentTimeouts(time.Now()); len(times) > 0 {
			byNode[m.table.read(l.row).peer.NodeName] = times
		}
	}
	return byNode
}
