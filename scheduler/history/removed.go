package history

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
)

// This file deals with the records of jobs that are no longer configured.

// Outlived says whether a run's job was renamed or removed while the run was in progress. It is empty if neither
// happened. The values are stored.
type Outlived string

// The values of Outlived.
const (
	JobRenamed Outlived = "renamed" // a crontab entry with a different name has inherited the run
	JobRemoved Outlived = "removed" // no job has
)

// The limits of recordSet.orphans. The second one keeps a confined worker from displacing the failures of other hosts.
const maxOrphans, maxOrphansPerNode = 1000, 100

// rememberOrphan remembers a failure that no job's health will show.
func (b *recordSet) rememberOrphan(r *Run) {
	hasFailed := r.Outcome == Failure || r.Outcome == Lost || r.IsDroppedRetry() || r.CleanupFailure() != ""
	if r.Outlived != JobRemoved || !hasFailed {
		return
	}
	var ofNode []int
	for i, other := range b.orphans {
		if other.Node == r.Node {
			ofNode = append(ofNode, i)
		}
	}
	if len(ofNode) >= maxOrphansPerNode {
		b.orphans = slices.Delete(b.orphans, ofNode[0], ofNode[0]+1)
	}
	b.orphans = tail(append(b.orphans, r), maxOrphans)
}

// FailuresOfRemovedJobs returns the runs on any node that have failed since the given time, and whose jobs were removed
// while they ran. The runs must not be changed.
func (h *DB) FailuresOfRemovedJobs(since time.Time) []*Run {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return slices.DeleteFunc(slices.Clone(h.records.orphans), func(r *Run) bool { return r.FinishedAt.Before(since) })
}

const (
	// RemovedJobsKept is how long the recent records of a removed job are kept. A job with the same name then starts with a
	// clean slate. The archive keeps its copies until they expire.
	RemovedJobsKept = 7 * 24 * time.Hour
	// removedValue names the entry in LocalKV that says since when each job has been missing.
	removedValue = "removed jobs"
)

// JobNames lists the jobs in this node's configuration, so that ForgetRemovedJobs can tell which jobs have been
// removed.
type JobNames struct {
	Configured []string
	// Complete is set if no job is missing from Configured because of an error. Agreed is set if the cluster has the same
	// shared jobs too.
	Complete, Agreed bool
}

// ForgetRemovedJobs notes since when jobs have been missing, and deletes the recent records of the jobs that were missing
// for RemovedJobsKept. With the zero JobNames, it only deletes.
func (h *DB) ForgetRemovedJobs(jobs JobNames) {
	missing := make(map[string]time.Time)
	stored := h.LocalKV.Get(removedValue)
	_ = json.Unmarshal(stored, &missing) // Without the times, the periods begin again.
	now := h.now().UTC()
	_ = h.change(func() { // fails only after Close
		h.forgetJobs(missing, now.Add(-RemovedJobsKept))
		missing = h.missingJobs(jobs, missing, now)
		h.forgetJobsOfHosts(now)
	})
	if len(missing) == 0 && len(stored) == 0 {
		return
	}
	if data, _ := json.Marshal(missing); !slices.Equal(data, stored) {
		h.LocalKV.Set(removedValue, data)
	}
}

// missingJobs returns since when each job with recent records has been missing. known is the previous result; mu is held.
func (h *DB) missingJobs(jobs JobNames, known map[string]time.Time, now time.Time) map[string]time.Time {
	isPresent := make(map[string]bool, len(jobs.Configured))
	for _, name := range jobs.Configured {
		isPresent[name] = true
	}
	missing := make(map[string]time.Time)
	add := func(job, entryID string, isOwn bool, at time.Time) {
		job = h.presentList(job, at)
		since, isKnown := known[job]
		switch {
		case isPresent[job]:
		case h.Pauses.presentName(job, entryID, at) != "": // A successor needs the records.
			isPresent[job] = true
		case isKnown && at.Before(since):
			missing[job] = timing.Later(missing[job], since)
		case jobs.Complete && (isOwn || jobs.Agreed):
			missing[job] = now
		}
	}
	for _, r := range h.records.both() {
		for list, runs := range r.runs.byJob {
			if last := &runs.items[len(runs.items)-1].value; !isHostList(list) {
				add(last.Job, last.EntryID, last.HostJob, last.FinishedAt)
			}
		}
		for list, missed := range r.missed.byJob {
			if last := &missed.items[len(missed.items)-1].value; !isHostList(list) {
				add(last.Job, last.EntryID, last.HostJob, last.At)
			}
		}
	}
	maps.DeleteFunc(missing, func(job string, _ time.Time) bool { return isPresent[job] })
	return missing
}

// forgetJobs deletes the records of the jobs that have been missing since before the given time, except for other hosts'
// own jobs with the same names; mu is held.
func (h *DB) forgetJobs(missing map[string]time.Time, before time.Time) {
	isObsolete := func(job string, at time.Time) bool {
		since := missing[h.presentList(job, at)]
		return since.Before(before) && at.Before(since)
	}
	if !slices.ContainsFunc(slices.Collect(maps.Values(missing)), before.After) {
		return
	}
	for _, r := range h.records.both() {
		for list := range r.runs.byJob {
			r.runs.remove(list, func(k *record[Run]) bool { return !ofOtherHost(k) && isObsolete(k.value.Job, k.value.FinishedAt) })
		}
		for job := range missing {
			r.missed.remove(job, func(k *record[Missed]) bool { return isObsolete(job, k.value.At) })
		}
	}
}

// forgetJobsOfHosts deletes the annotations which say that a host no longer has a job, together with the records of
// that job on other hosts. If there is no room for further jobs, it does not wait for RemovedJobsKept; mu is held.
func (h *DB) forgetJobsOfHosts(now time.Time) {
	index, isFull := h.annotations.indexes[jobValues], h.annotations.isFull()
	var gone []*record[Annotation]
	inherited := make(map[HostJob]bool)
	for k := range index.all {
		n := &k.value
		if n.Kind != HostJobKind {
			continue
		}
		var summary struct{ Lineage }
		if len(n.Data) == 0 && (isFull || now.Sub(n.At) > RemovedJobsKept) {
			gone = append(gone, k)
		} else if bytes.Contains(n.Data, []byte(`"former_names"`)) && json.Unmarshal(n.Data, &summary) == nil {
			for _, name := range summary.FormerNames {
				inherited[HostJob{n.Node, name}] = true
			}
		}
	}
	for _, k := range gone {
		job, node := k.value.Job, k.value.Node
		hasOwnRecords := k.replicaID == "" && len(h.records.own.runs.of(job)) > 0
		if inherited[HostJob{node, job}] || hasOwnRecords { // Without the annotation, the records would count as a job.
			continue
		}
		for _, list := range []string{hostList(job, node), hostList(pollList(job), node)} {
			h.records.others.runs.remove(list, ofOtherHost)
		}
		h.records.others.missed.remove(hostList(job, node), func(*record[Missed]) bool { return true })
		index.remove(annotationList(k), func(other *record[Annotation]) bool { return other == k })
	}
}
