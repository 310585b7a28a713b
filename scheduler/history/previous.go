package history

// hideFromPrevious makes version 0.12 take a skipped run for a poll, which is not a result. That version would otherwise count
// the unknown outcome as a failure.
func (r *Run) hideFromPrevious() { r.PollUntil = r.FinishedAt }
