package history

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timing"
)

// Started returns the runs in progress, unordered.
func (h *DB) Started() []Run {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return values(slices.Collect(maps.Values(h.records.own.started.byID)))
}

// LastRun returns the newest run of the job.
func (h *DB) LastRun(job string) (Run, bool) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	last := tail(h.records.own.runs.of(job), 1)
	if len(last) == 0 {
		return Run{}, false
	}
	return last[0].value, true
}

// HasSucceeded reports whether a job that the nodes share has a success on record, on any node.
func (h *DB) HasSucceeded(job string) bool {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.records.hasSuccess(&Run{Job: job})
}

// Runs returns the retained runs of the job, oldest first.
func (h *DB) Runs(job string) []Run { return h.RecentRuns(job, h.limits.RunsPerJob) }

// RecentRuns returns the last n retained runs of the job, oldest first.
func (h *DB) RecentRuns(job string, n int) []Run {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.records.own.runs.last(job, n)
}

// RecentRunRefs is RecentRuns without copies, for lists of many jobs. The runs must not be changed.
func (h *DB) RecentRunRefs(job string, n int) []*Run {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return refs(tail(h.records.own.runs.of(job), n))
}

// RunsSince returns the time after which all ended runs of a job are kept, or zero if no run was evicted.
func (h *DB) RunsSince(job string) (since time.Time) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	for _, r := range h.records.both() {
		if runs := r.runs.find(job); runs != nil && r.runs.full(runs) {
			since = timing.Later(since, runs.items[r.runs.oldestDispensable(runs)].value.FinishedAt)
		}
	}
	return since
}

// Missed returns the last n missed firings of the job, oldest first.
func (h *DB) Missed(job string, n int) []Missed {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.records.own.missed.last(job, n)
}

// Handled returns the periods of a job's firings that are accounted for by runs, starting at from. If node is not
// empty, only the runs on that node count.
func (h *DB) Handled(job string, from time.Time, node string) (periods []Span) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	for k := range h.records.allRuns(job, node) {
		switch r := &k.value; {
		case r.Firing.Before(from), node != "" && !h.ranOn(k, node):
		case r.AloneSince.IsZero():
			periods = append(periods, Span{r.Firing, r.Firing})
		default:
			periods = append(periods, Span{r.AloneSince.Add(time.Millisecond), r.Firing})
		}
	}
	return periods
}

// Attempt returns the newest attempt of a firing, ended or running, or nil if none is known. If node is not empty, only
// the runs on that node count.
func (h *DB) Attempt(job string, firing time.Time, node string) *Run {
	h.mu.RLock()
	defer h.mu.RUnlock()
	var newest *Run
	for k := range h.records.allRuns(job, node) {
		r := &k.value
		matches := r.Firing.Equal(firing) && (node == "" || h.ranOn(k, node))
		if matches && (newest == nil || CompareAttempts(newest, r) < 0) {
			newest = r
		}
	}
	if newest == nil {
		return nil
	}
	return new(*newest)
}

// RecordOf returns the record of one attempt of a firing on a node, or nil. If node is empty, it returns the run that
// the cluster has granted, on any node.
func (h *DB) RecordOf(job string, firing, repeat time.Time, attempt int, node string) (found *Run) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	for k := range h.records.allRuns(job, node) {
		r := &k.value
		sameAttempt := r.Firing.Equal(firing) && r.RepeatedAt.Equal(repeat) && r.Attempt == attempt
		if !sameAttempt {
			continue
		}
		grantedByCluster := node == "" && r.AloneSince.IsZero()
		if h.ranOn(k, node) || grantedByCluster {
			found = new(*r)
		}
	}
	return found
}

// Running returns the runs of a job that have not ended, on any node, sorted by start time.
func (h *DB) Running(job string) []Run {
	h.mu.RLock()
	defer h.mu.RUnlock()
	all := slices.Concat(h.records.own.started.of(job), h.records.others.started.of(job))
	return byStart(slices.DeleteFunc(all, ofOtherHost))
}

// Ran reports whether a run of a firing is known. If node is not empty, only the runs on that node count.
func (h *DB) Ran(job string, firing time.Time, node string) bool {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.records.ran(&Missed{Job: job, Firing: firing, Node: node, Once: node == ""})
}

// ClusterRuns returns the last n ended runs of a job on any node, oldest first.
func (h *DB) ClusterRuns(job string, n int) []Run {
	return lists.Map(h.ClusterRunRefs(job, n), func(run *Run) Run { return *run })
}

// ClusterRunRefs is ClusterRuns without copies, for lists of many jobs. The runs must not be changed.
func (h *DB) ClusterRunRefs(job string, n int) []*Run {
	h.mu.RLock()
	defer h.mu.RUnlock()
	own, others := h.records.own.runs.find(job), h.records.others.runs.find(job)
	if hasOneList := (own == nil) != (others == nil); hasOneList && cmp.Or(own, others).inQueryOrder {
		return refs(tail(cmp.Or(own, others).items, n))
	}
	all := slices.Concat(tail(h.records.own.runs.of(job), n), tail(h.records.others.runs.of(job), n))
	slices.SortFunc(all, compareEnds)
	return refs(tail(all, n))
}

// ClusterMissed returns the last n missed firings of a job on any node, oldest first and without duplicates.
func (h *DB) ClusterMissed(job string, n int) []Missed {
	h.mu.RLock()
	defer h.mu.RUnlock()
	all := slices.Concat(tail(h.records.own.missed.of(job), n), tail(h.records.others.missed.of(job), n))
	return lists.Map(tail(BestMisses(refs(all)), n), func(m *Missed) Missed { return *m })
}

// ClusterStarted returns the active runs of all nodes, sorted by start time.
func (h *DB) ClusterStarted() []Run {
	h.mu.RLock()
	runs := slices.AppendSeq(slices.Collect(maps.Values(h.records.own.started.byID)), maps.Values(h.records.others.started.byID))
	h.mu.RUnlock()
	return byStart(runs)
}

// byStart sorts records by start time and returns their values. Values are immutable, so it needs no lock.
func byStart(runs []*record[Run]) []Run {
	slices.SortFunc(runs, func(a, b *record[Run]) int {
		return cmp.Or(a.value.StartedAt.Compare(b.value.StartedAt), cmp.Compare(a.value.ID, b.value.ID))
	})
	return values(runs)
}

// RunsVersion returns numbers that differ after each change to the ended runs and the missed
// firings of a job, on this node or another one.
func (h *DB) RunsVersion(job string) [4]uint64 {
	h.mu.RLock()
	defer h.mu.RUnlock()
	own, others := &h.records.own, &h.records.others
	return [4]uint64{own.runs.version(job), others.runs.version(job), own.missed.version(job), others.missed.version(job)}
}

// HasBetterMiss reports whether a stored record replaces the given record of a missed firing.
func (h *DB) HasBetterMiss(x *Missed) bool {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.records.hasMissed(x.Job, func(known *Missed) bool { return known.replaces(x) })
}

// Pause returns the pause of a job, which may have expired.
func (h *DB) Pause(job string) (Pause, bool) { return h.Pauses.of(job) }
