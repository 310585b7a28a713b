package history

import (
	"cmp"
	"slices"
)

// LatestLast reorders the runs of a job, which must be sorted by their end, so that the last run is the job's current
// result. If the end of a run was noticed late, its record can be newer than the record of the run that followed it.
func LatestLast(runs []*Run) []*Run {
	repeats := false
	for i := range runs {
		repeats = repeats || !runs[i].RepeatedAt.IsZero()
		if !repeats && runs[i].endWitnessed() && !runs[i].IsDroppedRetry() { // Nearly all runs take this shortcut, which keeps long job lists fast.
			continue
		}
		for before := range i {
			if runs[before].supersedes(runs[i]) {
				outdated := runs[i]
				runs = slices.Delete(runs, i, i+1)
				runs = slices.Insert(runs, before, outdated)
				break
			}
		}
	}
	return runs
}

// supersedes reports whether r counts as later than other, regardless of when the runs ended.
func (r *Run) supersedes(other *Run) bool {
	if r.Firing.Equal(other.Firing) && !r.RepeatedAt.Equal(other.RepeatedAt) {
		return r.RepeatedAt.After(other.RepeatedAt)
	}
	if other.IsDroppedRetry() && !other.Firing.IsZero() && r.Firing.After(other.Firing) {
		return true // A quick run can end before the retry that it has displaced is recorded.
	}
	if other.endWitnessed() {
		return false
	}
	if !r.Firing.IsZero() && r.Firing.Equal(other.Firing) {
		return r.Attempt > other.Attempt
	}
	return r.StartedAt.After(cmp.Or(other.StartedAt, other.FinishedAt))
}

// endWitnessed reports whether FinishedAt is the real end of the run, rather than the time when a node noticed the end.
func (r *Run) endWitnessed() bool { return r.Outcome != Lost && !r.Inferred }
