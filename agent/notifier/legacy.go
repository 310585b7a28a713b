package notifier

import "time"

// adoptLegacyAlert marks the alert of all nodes as open if version 0.2 may have opened it, so that the next success
// resolves it. That version uses this alert for every job, and keeps no state. failed says that the history has a
// failure, and unknown that it has no run.
func (a alert) adoptLegacyAlert(failed, unknown bool) {
	mayBeOpen := failed || unknown && !a.Durable
	if a.node != "" && mayBeOpen {
		alert{a.Sender, a.job, ""}.setState(true, time.Time{})
	}
}
