package history

import (
	"cmp"
	"slices"
	"strings"
)

// Several hosts can each have their own job with the same name, and the cluster can have a shared job with that name
// too. The records that other nodes mark with HostJob are therefore kept in a separate list for each host, with its own
// limits. Queries by job name ignore these lists, and the methods of Host search them.

// HostJobKind is the Annotation.Kind with which a host describes one of its own jobs.
const HostJobKind = "host-job"

// hostList names the part of a list that belongs to a host.
func hostList(list, node string) string { return list + "\x00" + node }

// isHostList reports whether a list of runs or missed firings belongs to a host.
func isHostList(list string) bool { return strings.Contains(list, "\x00") }

// listOfLastFailure keeps each host's newest failure of a job that runs on every node. All hosts share the job's list,
// so the failure moves to the host's list once the runs of the other hosts displace it.
func listOfLastFailure(k *record[Run], later []*record[Run]) string {
	run := &k.value
	isReplaced := func(next *record[Run]) bool { return replacesFailure(&next.value, run) }
	if run.Outcome != Failure || !run.isOwnFiring() || slices.ContainsFunc(later, isReplaced) {
		return ""
	}
	return hostList(run.Job, run.Node)
}

// isOwnFiring reports whether an unsuccessful run is of a job whose hosts each have their own firings.
func (r *Run) isOwnFiring() bool {
	return r.Holder == 0 && r.AloneSince.IsZero() && !r.Inferred && r.Node != ""
}

// replacesFailure reports whether a later run takes the place of a failure as the result of the failure's host.
func replacesFailure(later, failure *Run) bool {
	hasResult := later.Outcome == Success || later.Outcome == Failure
	return later.Node == failure.Node && hasResult && supersedesRun(later, failure)
}

func ofOtherHost(k *record[Run]) bool { return k.replicaID != "" && k.value.HostJob }

func runList(k *record[Run]) string {
	list := k.value.Job
	if k.value.IsAside() {
		list = pollList(list)
	}
	if ofOtherHost(k) {
		return hostList(list, k.value.Node)
	}
	return list
}

func missedList(k *record[Missed]) string {
	if k.replicaID != "" && k.value.HostJob {
		return hostList(k.value.Job, k.value.Node)
	}
	return k.value.Job
}

func annotationList(k *record[Annotation]) string {
	if k.replicaID != "" && (k.value.HostJob || k.value.Kind == HostDismissalKind) {
		return hostList(k.value.list(), k.value.Node)
	}
	return k.value.list()
}

// isOwnOf reports whether a record with the given replica ID was made in this replica, and node is the present name of
// this node. A container gets a new host name with each deployment, so the record may contain an earlier name.
func (c *changes) isOwnOf(replicaID, node string) bool {
	return replicaID == "" && node != "" && node == c.self
}

// ranOn reports whether a run was on the named node.
func (c *changes) ranOn(k *record[Run], node string) bool {
	return k.value.Node == node || c.isOwnOf(k.replicaID, node) && !k.value.Inferred
}

// Host is a view of a DB that is restricted to one node. Queries that would cover the whole cluster, such as
// ClusterRuns, return only the records of that node. They also find the records of jobs that belong to that node
// alone.
type Host struct {
	*DB
	node string
}

// Host returns the records of the named node, which may be the local node.
func (h *DB) Host(node string) Host { return Host{h, node} }

// Node returns the name of the node.
func (h Host) Node() string { return h.node }

// ClusterRuns returns the node's last n ended runs of a job, oldest first.
func (h Host) ClusterRuns(job string, n int) []Run { return values(h.endedRuns(job, n)) }

// ClusterRunRefs is ClusterRuns without copies. The runs must not be changed.
func (h Host) ClusterRunRefs(job string, n int) []*Run { return refs(h.endedRuns(job, n)) }

func (h Host) endedRuns(job string, n int) []*record[Run] {
	h.mu.RLock()
	defer h.mu.RUnlock()
	others := h.records.others.runs
	all := slices.Concat(h.records.own.runs.of(job), others.of(job), others.of(hostList(job, h.node)))
	all = slices.DeleteFunc(all, h.elsewhere)
	slices.SortFunc(all, compareEnds)
	return tail(all, n)
}

// Running returns the node's runs of a job that have not ended, sorted by start time.
func (h Host) Running(job string) []Run {
	h.mu.RLock()
	defer h.mu.RUnlock()
	all := slices.Concat(h.records.own.started.of(job), h.records.others.started.of(job))
	return byStart(slices.DeleteFunc(all, h.elsewhere))
}

func (h Host) elsewhere(k *record[Run]) bool { return !h.ranOn(k, h.node) }

// ClusterMissed returns the node's last n missed firings of a job, oldest first.
func (h Host) ClusterMissed(job string, n int) []Missed {
	h.mu.RLock()
	defer h.mu.RUnlock()
	others := h.records.others.missed
	all := slices.Concat(h.records.own.missed.of(job), others.of(job), others.of(hostList(job, h.node)))
	all = slices.DeleteFunc(all, func(k *record[Missed]) bool { return k.value.Node != h.node && !h.isOwnOf(k.replicaID, h.node) })
	slices.SortFunc(all, byValue(compareMissed))
	return values(tail(all, n))
}

// Annotations returns the node's recent annotations of a kind about a job, oldest first. All have the present name of
// the node.
func (h Host) Annotations(kind, job string) []Annotation {
	h.mu.RLock()
	defer h.mu.RUnlock()
	n := &Annotation{Kind: kind, Job: job}
	index := h.annotations.indexOf(n)
	all := slices.Concat(index.of(n.list()), index.of(hostList(n.list(), h.node)))
	all = slices.DeleteFunc(all, func(k *record[Annotation]) bool { return k.value.Node != h.node && !h.isOwnOf(k.replicaID, h.node) })
	slices.SortFunc(all, byValue(compareAnnotations))
	annotations := values(all)
	for i := range annotations {
		annotations[i].Node = h.node
	}
	return annotations
}

// HostJob identifies a job that belongs to one node.
type HostJob struct{ Node, Job string }

// HostJobs returns the jobs of single hosts that have a recent annotation, or a recent run on another node. They are
// sorted by node and name.
func (h *DB) HostJobs() []HostJob { return h.hostJobs(func(string) bool { return true }) }

// HostJobsOf is like HostJobs, for one node.
func (h *DB) HostJobsOf(node string) []HostJob {
	return h.hostJobs(func(other string) bool { return other == node })
}

func (h *DB) hostJobs(includes func(node string) bool) (jobs []HostJob) {
	h.mu.RLock()
	for _, list := range h.records.others.runs.byJob {
		if r := &list.items[0].value; r.HostJob && includes(r.Node) {
			jobs = append(jobs, HostJob{r.Node, r.Job})
		}
	}
	for _, index := range h.annotations.indexes[withJob:] {
		for _, list := range index.byJob {
			if n := &list.items[len(list.items)-1].value; n.HostJob && includes(n.Node) {
				jobs = append(jobs, HostJob{n.Node, n.Job})
			}
		}
	}
	h.mu.RUnlock()
	slices.SortFunc(jobs, func(a, b HostJob) int { return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Job, b.Job)) })
	return slices.Compact(jobs)
}
