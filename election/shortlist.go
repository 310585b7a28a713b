package election

import (
	"cmp"
	"slices"
)

// A worker needs to know only the nodes that come before it, and only the first few of those. A voter therefore tells
// a confined worker about a shortlist of each job's candidates. A node that is missing from a view can only make a
// worker claim a job too early, and never makes it leave a job to nobody. The store decides between such claims.

// Ranking lists the workers that may run a job, in order of preference for owning the job. The order assumes that every
// worker is healthy.
type Ranking struct {
	Job     string
	Workers []string
	Count   int // how many healthy workers the shortlist needs
	// RunsAlone is set if a worker without a majority may run the job.
	RunsAlone bool
}

// Rank sorts workers by their scores for a key. With an empty key, it sorts them by name. It does not change workers.
func Rank(key string, workers []string) []string {
	if key == "" {
		return slices.Sorted(slices.Values(workers))
	}
	scores := make(map[string]uint64, len(workers))
	for _, node := range workers {
		scores[node] = score([]byte(key + "\x00" + node))
	}
	byScore := func(a, b string) int { return cmp.Or(cmp.Compare(scores[b], scores[a]), cmp.Compare(b, a)) }
	return slices.SortedFunc(slices.Values(workers), byScore)
}

// standing says for which jobs a worker can be chosen. Each standing includes the ones before it.
type standing int

const (
	// connected counts while the nodes switch to a new version, and treat both job sets as the same.
	connected standing = iota
	available          // for PreferLeader jobs
	eligible           // for Leader jobs
)

// drawbacks are the reasons for which View.choose prefers other nodes.
type drawbacks struct{ unready, maybeUnready, drained, impaired bool }

// Shortlist returns the sorted workers that decide who owns the jobs of some rankings, now and after a few failures.
// Set switching while the nodes switch to a new version. All connected workers then count as eligible.
func (v *View) Shortlist(rankings []Ranking, switching bool) []string {
	standings := v.workerStandings()
	if switching {
		for node := range standings {
			standings[node] = eligible
		}
	}
	listed := make(names)
	for _, r := range rankings {
		v.addFirstWorkers(listed, r, standings)
	}
	return listed.sorted()
}

// FirstMissing returns, for each ranking with RunsAlone, the first worker that does not answer. The job's owner must
// know whether there is such a worker, because that worker may be running the job.
func (v *View) FirstMissing(rankings []Ranking) (missing []string) {
	isMissing := func(node string) bool {
		return !slices.ContainsFunc(v.named[node], func(p *Peer) bool { return p.Status.Fresh() })
	}
	for _, r := range rankings {
		if !r.RunsAlone {
			continue
		}
		if i := slices.IndexFunc(r.Workers, isMissing); i >= 0 {
			missing = append(missing, r.Workers[i])
		}
	}
	return missing
}

// workerStandings omits the workers that do not answer, are stopping or have no shared jobs.
func (v *View) workerStandings() map[string]standing {
	standings := make(map[string]standing, len(v.workers))
	for i := range v.state.Peers {
		if p := &v.state.Peers[i]; p.Worker && p.Status.Fresh() && !p.Stopping && !p.NoSharedJobs {
			standings[p.NodeName] = connected
		}
	}
	for _, node := range v.availableWorkers {
		standings[node] = available
	}
	for _, node := range v.eligibleWorkers {
		standings[node] = eligible
	}
	return standings
}

// addFirstWorkers lists the first r.Count workers for each standing and each set of drawbacks. It stops when it has
// enough eligible workers without drawbacks, because no later worker can be chosen.
func (v *View) addFirstWorkers(listed names, r Ranking, standings map[string]standing) {
	type class struct {
		standing
		drawbacks
	}
	counts := make(map[class]int)
	digest := digestOf(r.Job)
	for _, node := range r.Workers {
		highest, found := standings[node]
		if !found {
			continue
		}
		d := v.drawbacksOf(node, digest)
		if counts[class{highest, d}] < r.Count {
			listed[node] = true
		}
		for s := connected; s <= highest; s++ {
			counts[class{s, d}]++
		}
		if counts[class{standing: eligible}] >= r.Count {
			return
		}
	}
}

func (v *View) drawbacksOf(node, jobDigest string) drawbacks {
	readiness := v.lacking[node]
	_, impaired := slices.BinarySearch(v.impaired, node)
	return drawbacks{unready: readiness.lists(jobDigest), maybeUnready: readiness.Truncated, drained: v.Drained(node), impaired: impaired}
}

// Omits reports whether a node may be a healthy member although this view has no row for it. Only the view of a confined
// worker omits nodes. The voters add a node soon after it has started a run of one of the worker's jobs.
func (v *View) Omits(node string) bool {
	if v == nil || !v.state.Shortlisted || node == "" {
		return false
	}
	return !v.Knows(node) && !slices.Contains(v.state.RemovedHolders, node)
}
