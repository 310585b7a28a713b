package core

// Job holds the settings of a job that decisions depend on.
type Job struct {
	ID       JobID
	Disabled bool // The job is disabled on all nodes.
	Unable   bool // This node cannot run the job, for example because its account is missing.

	After        []JobID // These jobs must end before this step starts.
	AllDone      bool    // The step runs even if the jobs in After fail.
	Approval     bool    // The step waits for a user's approval and runs no process.
	SkipOnReject bool    // A rejected approval counts as skipped, not as failed.

	Sources       []JobID // The step receives values from these earlier jobs.
	IsSource      bool    // A later step receives values from this job.
	HasParameters bool

	Concurrency Concurrency
	// PreferLeader is set if a missed run is worse than an overlap. Forbid then does not wait for a
	// silent node.
	PreferLeader bool
	OnMissed     OnMissed
	// Deadline is the startingDeadline setting, which says how late a firing may start. It is positive.
	Deadline Time
	// MissedWithin is how long a firing may wait for catch-up or for a slot. 0 means no limit.
	MissedWithin Time
	// CatchUpDelay is the time between the start of the agent and the first catch-up run.
	CatchUpDelay        Time
	OnlyIfLastSucceeded bool
	Retry               Retry
	// Uses names either shared limits or limits of the node; see NodeLimit.
	Uses []string
	// ContactLimit is set only for Leader jobs in the shared lane.
	ContactLimit ContactLimit
}

// Concurrency says what happens when a job is due while it is still running.
type Concurrency uint8

// The concurrency policies.
const (
	Allow  Concurrency = iota // Allow starts another run.
	Forbid                    // Forbid skips the firing.
	// Replace cancels the old run first. It acts like Forbid if that run is on another node.
	Replace
)

// OnMissed says what happens to firings that could not start within their deadline.
type OnMissed uint8

// The policies for missed firings.
const (
	Skip    OnMissed = iota // The firings are recorded as missed.
	RunOnce                 // Only the newest missed firing runs.
	RunAll                  // All missed firings run, oldest first.
)

func (j *Job) isStep() bool     { return len(j.After) > 0 }
func (j *Job) needsSlots() bool { return len(j.Uses) > 0 }
func (j *Job) catchesUp() bool  { return j.OnMissed != Skip && !j.isStep() }

// contactLimit returns the job's ContactLimit. A removed job, for which j is nil, has no limit.
func (j *Job) contactLimit() ContactLimit {
	if j == nil {
		return ContactLimit{}
	}
	return j.ContactLimit
}

// sources returns the job's Sources. A removed job, for which j is nil, has none.
func (j *Job) sources() []JobID {
	if j == nil {
		return nil
	}
	return j.Sources
}

// queues reports whether a firing may wait beyond its deadline, either in the catch-up queue or for a slot.
func (j *Job) queues() bool { return j.catchesUp() || j.needsSlots() }

// keepsOldFirings reports whether a waiting firing can still run after a newer firing has become due.
func (j *Job) keepsOldFirings() bool { return !j.isStep() && j.queues() && j.OnMissed != RunOnce }

// longestWait returns how long after its scheduled time a firing may start. 0 means that there is no limit.
func (j *Job) longestWait() Time {
	switch {
	case j.isStep():
		return 0
	case !j.queues():
		return j.Deadline
	case j.MissedWithin == 0:
		return 0
	}
	return max(j.Deadline, j.MissedWithin)
}

// latestQueuedStart is like latestStart for a firing that has to queue, whether or not the job usually queues.
func (j *Job) latestQueuedStart(firing Time) Time {
	if j.MissedWithin == 0 {
		return 0
	}
	return firing + max(j.Deadline, j.MissedWithin)
}

// latestStart returns the last instant at which a firing may start. 0 means that there is no limit.
func (j *Job) latestStart(firing Time) Time {
	if wait := j.longestWait(); wait != 0 {
		return firing + wait
	}
	return 0
}
