package history

import (
	"cmp"
	"slices"
	"time"
)

// disproved reports whether a run of the same job shows that the firing was not missed.
func (x *Missed) disproved(run *Run) bool {
	return x.Count == 0 && x.Firing.Equal(run.Firing) && !run.Firing.IsZero() && (x.once() || x.Node == run.Node)
}

// Covers reports whether the record is about a firing, perhaps among others.
func (x *Missed) Covers(firing time.Time) bool {
	return x.Firing.Equal(firing) || x.Count > 0 && !firing.Before(x.First) && firing.Before(x.Firing)
}

// once is Once, also for a record of version 0.1, which did not have it.
func (x *Missed) once() bool { return x.Once || x.Code == "unclaimed" }

// same reports whether two records of a job are about one missed firing.
func (x *Missed) same(y *Missed) bool {
	return x.Firing.Equal(y.Firing) && (x.once() && y.once() || x.Node == y.Node)
}

// compareMissed orders the missed firings of a job.
func compareMissed(a, b *Missed) int {
	return cmp.Or(a.Firing.Compare(b.Firing), a.At.Compare(b.At), cmp.Compare(a.Node, b.Node))
}

// Settled reports whether a node has recorded the outcome of a firing: a run, or that it was missed.
func (m *Memory) Settled(job string, firing time.Time) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	missed := func(k *record[Missed]) bool { return k.value.Covers(firing) }
	return m.ran(&Missed{Job: job, Firing: firing, Once: true}) ||
		slices.ContainsFunc(m.others.missed.last(job, m.limits.MissedPerJob), missed) ||
		slices.ContainsFunc(m.missed.last(job, m.limits.MissedPerJob), missed)
}

// ran reports whether a run is known that shows that a firing was not missed; mu is held.
func (m *Memory) ran(x *Missed) bool {
	same := func(k *record[Run]) bool { return x.disproved(&k.value) }
	return slices.ContainsFunc(m.started.byJob[x.Job], same) ||
		slices.ContainsFunc(m.others.started.byJob[x.Job], same) ||
		slices.ContainsFunc(m.runs.last(x.Job, m.limits.RunsPerJob), same) ||
		slices.ContainsFunc(m.others.runs.last(x.Job, m.limits.RunsPerJob), same)
}

// Attempt returns the newest attempt of a firing, ended or running, on any node or only on the one named;
// nil if none is known.
func (m *Memory) Attempt(job string, firing time.Time, node string) *Run {
	m.mu.RLock()
	defer m.mu.RUnlock()
	var newest *Run
	for _, runs := range [][]*record[Run]{
		m.runs.last(job, m.limits.RunsPerJob), m.others.runs.last(job, m.limits.RunsPerJob), m.started.byJob[job], m.others.started.byJob[job],
	} {
		for _, k := range runs {
			if r := &k.value; r.Firing.Equal(firing) && (node == "" || r.Node == node) && (newest == nil || compareAttempts(newest, r) < 0) {
				newest = r
			}
		}
	}
	if newest == nil {
		return nil
	}
	return new(*newest)
}

// compareAttempts orders the runs of one firing. Numbers come before times, because clocks differ. An attempt
// that started comes after the record that it was given up.
func compareAttempts(a, b *Run) int {
	return cmp.Or(a.Repeat.Compare(b.Repeat), cmp.Compare(a.Attempt, b.Attempt), a.StartedAt.Compare(b.StartedAt), compareRuns(a, b))
}

// Running returns the runs of a job that have not ended, on any node.
func (m *Memory) Running(job string) []Run {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return slices.Concat(values(m.started.byJob[job]), values(m.others.started.byJob[job]))
}

// Ran reports whether a run of a firing is known: on any node, or only on the one named.
func (m *Memory) Ran(job string, firing time.Time, node string) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.ran(&Missed{Job: job, Firing: firing, Node: node, Once: node == ""})
}

// ClusterRuns returns the last n ended runs of a job on any node, oldest first.
func (m *Memory) ClusterRuns(job string, n int) []Run {
	m.mu.RLock()
	defer m.mu.RUnlock()
	all := slices.Concat(values(m.runs.last(job, n)), values(m.others.runs.last(job, n)))
	slices.SortFunc(all, func(a, b Run) int { return compareRuns(&a, &b) })
	return all[max(0, len(all)-n):]
}

// ClusterMissed returns the last n missed firings of a job, oldest first, each once.
func (m *Memory) ClusterMissed(job string, n int) []Missed {
	m.mu.RLock()
	defer m.mu.RUnlock()
	all := slices.Concat(values(m.missed.last(job, n)), values(m.others.missed.last(job, n)))
	slices.SortFunc(all, func(a, b Missed) int { return compareMissed(&a, &b) })
	all = slices.CompactFunc(all, func(a, b Missed) bool { return a.same(&b) })
	return all[max(0, len(all)-n):]
}

// ClusterStarted returns the active runs of all nodes, sorted by start time.
func (m *Memory) ClusterStarted() []Run {
	runs := m.Started()
	m.mu.RLock()
	defer m.mu.RUnlock()
	for _, k := range m.others.started.byID {
		runs = append(runs, k.value)
	}
	slices.SortFunc(runs, func(a, b Run) int { return cmp.Or(a.StartedAt.Compare(b.StartedAt), cmp.Compare(a.ID, b.ID)) })
	return runs
}
