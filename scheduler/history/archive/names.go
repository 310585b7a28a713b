package archive

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/scheduler/history"
)

// The archive stores a record under the name that the record has. A query finds it under the job's present name too.

// prepare lets a query resolve the names of renamed jobs.
func (a *Archive) prepare(q *Query) { q.recent = a.cfg.Recent }

func (q *Query) hasRenames() bool {
	return len(q.RenamedOnHosts) > 0 || !q.recent.Names().IsEmpty() || q.recent.HasEntries()
}

// jobOf returns the present name of the job that a record belongs to.
func (q *Query) jobOf(r history.Record) string {
	if present := q.RenamedOnHosts[history.HostJob{Node: r.Node(), Job: r.Job()}]; present != "" && r.IsOfHostJob() {
		return present
	}
	return q.recent.JobOf(r)
}

// selectsRecord checks the status and the job of a record, which its series does not always determine.
func (q *Query) selectsRecord(r history.Record) bool {
	job := q.jobOf(r)
	isAllowed := (q.Allow == nil || q.Allow(job)) && (q.AllowRecord == nil || q.AllowRecord(r, job))
	matchesFormerName := q.matches(r.Job()) && !q.isSharedName(r.Job())
	return (q.matches(job) || matchesFormerName) && isAllowed && q.selectsStatus(r.Status())
}

// formerNames returns the names whose records may belong to a selected job, although the query may not select those names.
func (q *Query) formerNames() map[string]bool {
	former := make(map[string]bool)
	names := q.recent.Names()
	candidates := q.patterns()
	if slices.ContainsFunc(candidates, jobset.IsPattern) { // The agent makes a query for each job, and those must not visit all names.
		candidates = nil
		for _, naming := range names.All() {
			candidates = append(candidates, naming.Name)
		}
	}
	for _, job := range candidates {
		// A deleted job whose name a renamed job has taken is shown with a suffix.
		if name, _, _ := strings.Cut(job, "~"); names.Naming(name).Taken != 0 && q.SelectsJob(names.Name(names.Naming(name).Predecessor)) {
			former[name] = true
		}
		if q.SelectsJob(job) {
			for _, name := range names.Former(job) {
				former[name] = true
			}
		}
	}
	for name := range q.recent.EntryNames(q.SelectsJob) {
		former[name] = true
	}
	for old, present := range q.RenamedOnHosts {
		if q.SelectsJob(present) {
			former[old.Job] = true
		}
	}
	return former
}

// isSharedName reports whether the records with a name may belong to different jobs.
func (q *Query) isSharedName(job string) bool {
	return q.recent.Names().Naming(job).Taken != 0 || len(q.recent.EntriesNamed(job)) > 0
}
