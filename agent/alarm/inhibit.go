package alarm

import "github.com/yacron2/yacron2/scheduler/history"

// deliverableMessages returns the unsent messages of a record that are not inhibited. An inhibited message stays in
// the record for as long as the problem is open. mu is held.
func (w *Watcher) deliverableMessages(r history.Alarm) []message {
	id, _ := recordIDOf(&r)
	rerouted := w.isRerouted(r)
	switch {
	case rerouted && !w.settings.Problems.hasRoute(id.route):
		return nil
	case rerouted:
		return expectedRecoveries(unsentMessages(r))
	}
	return unsentMessages(r)
}

// expectedRecoveries returns the recoveries among unsent messages, except for a recovery from a problem that no
// receiver has heard of.
func expectedRecoveries(unsent []message) (recoveries []message) {
	announced := true // all earlier messages were delivered
	for _, m := range unsent {
		switch {
		case !m.Resolved:
			announced = m.Reminder || m.wasSent()
		case announced:
			recoveries = append(recoveries, m)
		}
	}
	return recoveries
}
