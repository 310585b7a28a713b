package history

import "time"

// In a key of the result of TakeChangedJobs, AllNodes and AllJobs mark a change that can concern any node or any job.
const (
	AllNodes = ""
	AllJobs  = ""
)

// maxTouched bounds changes.touched, in case TakeChangedJobs is not called again.
const maxTouched = 50_000

// TakeChangedJobs returns the jobs whose records or pauses have changed since the previous call, each with the node of
// the record. A DB supports only one caller.
func (h *DB) TakeChangedJobs() map[HostJob]bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	changed := h.touched
	h.touched = make(map[HostJob]bool)
	now := h.now()
	hasBegun := h.Pauses.plannedPauseHasBegun(h.lastTaken, now)
	h.lastTaken = now
	if changed == nil || hasBegun {
		return map[HostJob]bool{{AllNodes, AllJobs}: true}
	}
	return changed
}

// touch notes a change for TakeChangedJobs; mu is held.
func (c *changes) touch(node, job string) {
	if len(c.touched) >= maxTouched {
		c.touched = nil
	} else if c.touched != nil {
		c.touched[HostJob{node, job}] = true
		c.touched[HostJob{node, c.presentList(job, time.Time{})}] = true
	}
}

// touchRecord is touch for a record that is added or removed; mu is held.
func (c *changes) touchRecord(r Record) {
	switch {
	case r.Annotation != nil && (r.Annotation.Kind == HostJobKind || r.Annotation.Kind == SelfReportKind): // The node's jobs may have changed.
		c.touch(r.Node(), AllJobs)
	case r.Job() == "" && r.Annotation != nil && r.Annotation.HostJob: // A confined worker's annotation concerns only that worker.
		c.touch(r.Node(), AllJobs)
	case r.Job() == "": // The annotation may be about a different node, as the annotation of a drain is.
		c.touch(AllNodes, AllJobs)
	case r.Run == nil || r.Run.Outlived == "":
	case r.Run.HostJob: // The run may concern a job with a different name.
		c.touch(r.Node(), AllJobs)
	default:
		c.touch(AllNodes, AllJobs)
	}
	c.touch(r.Node(), r.Job())
}
