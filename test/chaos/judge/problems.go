package judge

import (
	"slices"
	"time"
)

// problemStays checks that each problem ends after the faults. That of a job may last until the job succeeds.
func problemStays(e *Evidence) []Finding {
	var fs findings
	for _, node := range e.Setup.Nodes {
		for _, p := range e.StillOpen[node] {
			if p.Job == "" || e.hasRecovered(p.Job) {
				fs.add(p.Job, time.Time{}, node, e.To, "still has the problem %q: %s", p.Key, p.Cause)
			}
		}
	}
	return fs
}

// hasRecovered reports whether the newest finished run of a job began after the faults, and succeeded.
func (e *Evidence) hasRecovered(job string) bool {
	for _, r := range slices.Backward(e.runsOf(job)) {
		if !r.End.IsZero() {
			return r.succeeded() && r.Start.After(e.Healed)
		}
	}
	return false
}
