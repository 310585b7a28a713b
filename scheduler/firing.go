package scheduler

import (
	"time"

	"github.com/yacron2/yacron2/election"
)

// Trigger says why a run was started.
type Trigger string

// The triggers.
const (
	TriggerSchedule Trigger = "schedule"
	TriggerLate     Trigger = "late"
	TriggerRetry    Trigger = "retry"
	TriggerReboot   Trigger = "reboot"
	TriggerManual   Trigger = "manual"
	TriggerAfter    Trigger = "after" // the jobs before it have ended
)

// firing is one firing of one job on its way from due to run.
type firing struct {
	entry   *entry
	at      time.Time // UTC; zero for @reboot
	trigger Trigger
	reason  string // of the newest pending decision
	code    string
	number  int       // claims of the firing that can't be won any more
	asked   time.Time // when it was claimed first, with the monotonic reading
	refused bool      // the claim can't be won, and no other process is known to have the firing
	repeat  time.Time // see history.Run.Repeat
	owed    bool      // it could not run when it was due
	ahead   bool      // it is owed, and starts while an older firing of the job awaits its record

	// first and count are set if this stands for several firings with one decision, of which at is
	// the newest.
	first time.Time
	count int64
}

// firingKey identifies a firing. Its instant is in Unix nanoseconds.
type firingKey struct {
	job string
	at  int64
}

func keyOf(job string, at time.Time) firingKey { return firingKey{job, at.UnixNano()} }

func (f *firing) key() firingKey { return keyOf(f.entry.name, f.at) }

// claim returns the key to claim for the firing: see election.Firing.Claim.
func (f *firing) claim() election.Firing {
	if !f.repeat.IsZero() {
		// The votes on the original instant are taken, or forgotten. Some stores round up to a second.
		return election.Firing{Job: f.entry.name, At: f.repeat.Add(-time.Second)}
	}
	return election.Firing{Job: f.entry.name, At: f.at}.Claim(f.number + 1)
}

// onTime is how late a firing may start even if its job is never to start late: no process
// starts at the very instant.
const onTime = time.Second

// deadline is until when a firing of the job may start.
func deadline(job *Job, at time.Time) time.Time {
	return at.Add(max(job.StartingDeadline, onTime))
}

// formatDelay formats the delay of a firing.
func formatDelay(now, at time.Time) string { return now.Sub(at).Round(time.Millisecond).String() }
