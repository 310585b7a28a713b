package core

// Job has the settings of a job that decisions depend on.
type Job struct {
	Name     string
	Disabled bool // on all nodes
	Unable   bool // this node can't run it, for example because its account is missing

	After        []string // the jobs that must end before this step
	AllDone      bool     // they need not succeed
	Approval     bool     // a person decides it; it has no process
	SkipOnReject bool     // a rejection is no failure

	Concurrency         Concurrency
	OnMissed            OnMissed
	Deadline            Time // startingDeadline: how late a firing may start; positive
	MissedWithin        Time // how long a firing may wait to be caught up, or for a slot; 0: without limit
	CatchUpDelay        Time // how long after the start of the agent catching up begins
	OnlyIfLastSucceeded bool
	Retry               Retry
	Uses                []string // shared limits
}

// Concurrency says what a firing does while its job is running.
type Concurrency uint8

// The concurrency policies.
const (
	Allow   Concurrency = iota // start another run
	Forbid                     // skip the firing
	Replace                    // cancel the run, and start after its end; like Forbid if it is on another node
)

// OnMissed says what happens to firings that could not start within their deadline.
type OnMissed uint8

// The policies for such firings.
const (
	Skip    OnMissed = iota // they are recorded as missed
	RunOnce                 // the newest runs
	RunAll                  // all run, oldest first
)

func (j *Job) isStep() bool     { return len(j.After) > 0 }
func (j *Job) needsSlots() bool { return len(j.Uses) > 0 }
func (j *Job) catchesUp() bool  { return j.OnMissed != Skip && !j.isStep() }

// queues reports whether a firing may wait beyond its deadline, to be caught up or for a slot.
func (j *Job) queues() bool { return j.catchesUp() || j.needsSlots() }

// keepsOldFirings reports whether a firing may wait and still run when a newer one is due.
func (j *Job) keepsOldFirings() bool { return !j.isStep() && j.queues() && j.OnMissed != RunOnce }

// longestWait returns how long after its time a firing may start. 0 means that there is no limit.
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

// latestStart returns the last instant at which a firing may start. 0 means that there is no limit.
func (j *Job) latestStart(firing Time) Time {
	if wait := j.longestWait(); wait != 0 {
		return firing + wait
	}
	return 0
}
