package history

import (
	"cmp"
	"slices"
)

// LatestLast reorders the runs of a job, which are sorted by their end, so that the last one is the result that
// counts. A record can be newer than that of the run which has repaired it: its end was noticed late.
func LatestLast(runs []*Run) []*Run {
	repeats := false
	for i := range runs {
		repeats = repeats || !runs[i].Repeat.IsZero()
		if !repeats && runs[i].endWitnessed() { // nearly all runs, so that long lists of jobs stay fast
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

// supersedes reports whether a run counts as later than another one, whenever they have ended.
func (r *Run) supersedes(other *Run) bool {
	if r.Firing.Equal(other.Firing) && !r.Repeat.Equal(other.Repeat) {
		return r.Repeat.After(other.Repeat)
	}
	if other.endWitnessed() {
		return false
	}
	if !r.Firing.IsZero() && r.Firing.Equal(other.Firing) {
		return r.Attempt > other.Attempt
	}
	return r.StartedAt.After(cmp.Or(other.StartedAt, other.FinishedAt))
}

// endWitnessed reports whether FinishedAt is when the run ended, and not when a node noticed that.
func (r *Run) endWitnessed() bool { return r.Outcome != Lost && !r.Inferred }
