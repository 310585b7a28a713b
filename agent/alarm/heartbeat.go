package alarm

import "time"

// beatEvery is the time between two heartbeats.
const beatEvery = time.Minute

// evaluateHeartbeat returns the function that sends the heartbeat, if a heartbeat is due. mu is held.
func (w *hookWatcher) evaluateHeartbeat(now time.Time, reports bool) (notify []func()) {
	sendsHeartbeat := w.settings.Beats && reports && w.role.Leads
	if !sendsHeartbeat || now.Sub(w.beat) < beatEvery {
		return nil
	}
	w.beat = now
	if w.settings.BeatsNeedDelivery {
		needsReceiver := w.settings.BeatsNeedReceiver
		return []func(){func() { w.beatIfDelivered(now, needsReceiver) }}
	}
	return []func(){w.cfg.Beat}
}

// beatIfDelivered sends the heartbeat unless an open problem has not reached any receiver. If the heartbeat is
// withheld, the check is repeated soon, so that a message in transit does not delay the heartbeat by a whole period.
func (w *hookWatcher) beatIfDelivered(now time.Time, needsReceiver bool) {
	if !w.withholdsHeartbeat(needsReceiver) {
		w.cfg.Beat()
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.beat = now.Add(listInterval - beatEvery)
}
