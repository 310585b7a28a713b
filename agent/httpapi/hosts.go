package httpapi

import (
	"net/http"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// catalog finds the jobs of this node, and those that belong to other hosts.
type catalog struct {
	local      localNode
	dispatcher *scheduler.Dispatcher
	history    History
}

// otherNode returns the parameter node, or "" if that does not name another node.
func (n localNode) otherNode(r *http.Request) string {
	node := r.URL.Query().Get("node")
	if node == n.name() || node == api.OwnerNode {
		return ""
	}
	return node
}

// find returns the job of a name that belongs to the host in the parameter node, or else this node's.
func (c catalog) find(r *http.Request, name string) (scheduler.JobStatus, bool) {
	if node := c.local.otherNode(r); node != "" {
		if job, ok := c.onHost(node, name); ok {
			return job, true
		}
	}
	return c.dispatcher.Job(name)
}

// onHost returns the own job of another host.
func (c catalog) onHost(node, name string) (scheduler.JobStatus, bool) {
	job, ok := hostjobs.Find(c.history.Host(node), name, time.Now())
	job.Pause = c.history.PauseEverywhere(name)
	if own, paused := c.history.NodePauses(name, c.local.name())[node]; paused && job.Pause == nil {
		job.Pause = &own
	}
	return job, ok
}

// ofThisNode returns the state of the configured jobs, as far as this node follows them.
func (c catalog) ofThisNode() []scheduler.JobStatus {
	return slices.DeleteFunc(c.dispatcher.Jobs(), c.local.hides)
}

// ofOtherHosts returns the own jobs of the other members, sorted by node and name.
func (c catalog) ofOtherHosts() (jobs []scheduler.JobStatus) {
	if c.local.config().Cluster == nil {
		return nil
	}
	isMember := c.local.memberTest()
	for _, known := range c.history.HostJobs() {
		if known.Node == c.local.name() || !isMember(known.Node) {
			continue
		}
		if job, ok := c.onHost(known.Node, known.Job); ok {
			jobs = append(jobs, job)
		}
	}
	return jobs
}

// notRemote refuses a request about the job of another host, for the routes that only its own agent can serve.
func (c catalog) notRemote(next handlerFunc) handlerFunc {
	return func(w response, r *http.Request) error {
		job, _ := c.find(r, jobName(r))
		if job.Host != "" && tokenOf(r).sees(job.Job.Name) {
			return conflict("job " + quoteName(job.Job.Name) + " belongs to " + job.Host + ": ask the agent on that host")
		}
		return next(w, r)
	}
}

// anyName reports whether this node or another host has a job whose name matches.
func (c catalog) anyName(matches func(name string) bool) bool {
	return slices.ContainsFunc(c.local.config().Jobs, func(j *scheduler.Job) bool { return matches(j.Name) }) ||
		slices.ContainsFunc(c.ofOtherHosts(), func(j scheduler.JobStatus) bool { return matches(j.Job.Name) })
}

// memberTest returns a function that is false for the nodes that are known to have left. A lease backend has no list
// of members, so there a node leaves when its agent stops.
func (n localNode) memberTest() func(node string) bool {
	view, listed := n.view(), make(map[string]bool)
	for _, m := range n.members.Status().Members {
		listed[m.Name] = true
	}
	return func(node string) bool {
		switch {
		case len(listed) > 0:
			return listed[node]
		case view != nil && view.Lease() != nil && view.Lease().Fresh:
			return view.Lease().IsSilent(node) || slices.ContainsFunc(view.Lease().Others, func(other election.Candidate) bool { return other.NodeName == node })
		}
		return !scheduler.Removed(view, node)
	}
}

// checkConnected returns an error that says which agent to ask, if this node cannot send requests to others.
func (n localNode) checkConnected(node string) error {
	if view := n.view(); view != nil && view.Lease() != nil {
		return unavailable("node " + node + " is not reachable from this node: with a lease backend, ask the agent on " + node + " with -address")
	}
	return nil
}

// of narrows the runs of the cluster to those of a job's host, if it has one.
func (c jobRuns) of(job scheduler.JobStatus) jobRuns {
	if host := c.hostOf(job); host != "" && c.cluster {
		c.History = c.Host(host)
	}
	return c
}

// hostOf returns the node of a cluster to which a job belongs, or "".
func (c jobRuns) hostOf(job scheduler.JobStatus) string {
	if job.Job.Local && job.Host == "" && !c.alone {
		return c.node
	}
	return job.Host
}

// findOnHosts returns a recent run of a job that belongs to any host.
func findOnHosts(records History, job, id string) (history.Run, bool) {
	runs := records.ClusterStarted() // first, so that a run that ends now is in one of the lists
	for _, known := range records.HostJobs() {
		if known.Job == job {
			runs = append(runs, records.Host(known.Node).ClusterRuns(job, shownRuns)...)
		}
	}
	i := slices.IndexFunc(runs, func(r history.Run) bool { return r.ID == id && r.Job == job })
	if i < 0 {
		return history.Run{}, false
	}
	return runs[i], true
}
