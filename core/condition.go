package core

// A job's condition runs under the grant of the job, and may say that the job has nothing to do.

// ConditionUnmet is like Ended, for a run that its condition has skipped.
func (l *Loop) ConditionUnmet(run Run, at Time) {
	if e := l.touch(run.Chain).journal[run]; e != nil {
		e.Unmet = true
	}
	l.Ended(run, Skipped, at)
}

// markUnmet completes work that its condition has skipped. It implements "if a retry or a repair is skipped, the firing stays
// undone and blocks its later steps".
func (p *planner) markUnmet(r *Round, w *Work) {
	w.Cause = Unmet
	isRepair := w.isStartedByPerson() && p.chain.isPastFiring(r.Firing, w.RequestedAt)
	if w.isRetry() || isRepair {
		w.Result = Missed
	}
}
