package history

import (
	"cmp"
	"slices"
)

// LatestLast reorders the runs of a job, which are sorted by their end, so that the last one is the result that
// counts. A record can be newer than that of the run which has repaired it: its end was noticed late.
func LatestLast(runs []Run) []Run {
	for i := range runs {
		for before := range i {
			if runs[before].supersedes(&runs[i]) {
				outdated := runs[i]
				runs = slices.Insert(slices.Delete(runs, i, i+1), before, outdated)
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
	if other.Outcome != Lost && !other.Inferred { // its end is known
		return false
	}
	if !r.Firing.IsZero() && r.Firing.Equal(other.Firing) {
		return r.Attempt > other.Attempt
	}
	return r.StartedAt.After(cmp.Or(other.StartedAt, other.FinishedAt))
}
