package history

// AllJobs is the name in the result of TakeChangedJobs for a change that can concern any job.
const AllJobs = ""

// maxTouched bounds changes.touched, in case TakeChangedJobs is not called again.
const maxTouched = 20_000

// TakeChangedJobs returns the names of the jobs whose records or pauses have changed since the previous call. A DB
// supports only one caller.
func (h *DB) TakeChangedJobs() map[string]bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	changed := h.touched
	h.touched = make(map[string]bool)
	if changed == nil {
		return map[string]bool{AllJobs: true}
	}
	return changed
}

// touch notes a change for TakeChangedJobs; mu is held.
func (c *changes) touch(job string) {
	if len(c.touched) >= maxTouched {
		c.touched = nil
	} else if c.touched != nil {
		c.touched[job] = true
	}
}

// touchRecord is touch for a record that is added or removed; mu is held.
func (c *changes) touchRecord(r Record) {
	if r.Note != nil && r.Note.Kind == HostJobKind { // The list of jobs may have changed.
		c.touch(AllJobs)
	}
	if r.Run != nil && r.Run.Outlived != "" { // The run may concern a job with a different name.
		c.touch(AllJobs)
	}
	c.touch(r.Job())
}
