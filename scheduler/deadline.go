package scheduler

import (
	"fmt"
	"time"
)

// late formats the delay of a firing.
func late(now, at time.Time) string { return now.Sub(at).Round(time.Millisecond).String() }

// onTime is how late a firing may start even if its job is never to start late: no process
// starts at the very instant.
const onTime = time.Second

// deadline is until when a firing of the job may start.
func deadline(job *Job, at time.Time) time.Time {
	return at.Add(max(job.StartingDeadline, onTime))
}

// tooLate is the verdict on a firing that was reached after its deadline.
func tooLate(job *Job, at, now time.Time) verdict {
	return verdict{outcome: DecidedMissed, code: CodeLate, reason: fmt.Sprintf(
		"reached %s after its instant, the starting deadline is %s", late(now, at), job.StartingDeadline)}
}
