package httpapi

import (
	"net/http"
	"slices"

	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// catalog finds the jobs of this node, and those that belong to other hosts.
type catalog struct {
	*inspect.Inspector
	local      localNode
	dispatcher *scheduler.Dispatcher
	history    inspect.History
}

// otherNode returns the parameter node, or "" if that does not name another node.
func (n localNode) otherNode(r *http.Request) string { return n.other(r.URL.Query().Get("node")) }

// other returns node, or "" if that does not name another node.
func (n localNode) other(node string) string {
	if node == n.Name() || node == api.OwnerNode {
		return ""
	}
	return node
}

// find returns the job of a name that belongs to the host in the parameter node, or else this node's.
func (c catalog) find(r *http.Request, name string) (scheduler.JobStatus, bool) {
	return c.findOn(r.URL.Query().Get("node"), name)
}

// findOn is find for a given node, which may be "".
func (c catalog) findOn(node, name string) (scheduler.JobStatus, bool) {
	if c.local.other(node) != "" {
		if job, ok := c.OnHost(node, name); ok {
			return job, true
		}
	}
	return c.dispatcher.Job(name)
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
	return slices.ContainsFunc(c.local.Config().Jobs, func(j *jobspec.Job) bool { return matches(j.Name) }) ||
		slices.ContainsFunc(c.OfOtherHosts(), func(j scheduler.JobStatus) bool { return matches(j.Job.Name) })
}

// checkConnected returns an error that says which agent to ask, if this node cannot send requests to others.
func (n localNode) checkConnected(node string) error {
	if view := n.View(); view != nil && view.Lease() != nil {
		return unavailable("node " + node + " is not reachable from this node: with a lease backend, ask the agent on " + node + " with -address")
	}
	return nil
}

// findOnHosts returns a recent run of a job that belongs to a node, or with "" to any host.
func findOnHosts(records inspect.History, job, id, node string) (history.Run, bool) {
	runs := records.ClusterStarted() // first, so that a run that ends now is in one of the lists
	candidates := []history.HostJob{{Node: node, Job: job}}
	if node == "" {
		candidates = records.HostJobs()
	}
	for _, known := range candidates {
		if known.Job == job {
			host := records.Host(known.Node)
			runs = append(runs, host.ClusterRuns(job, inspect.ShownRuns)...)
			runs = append(runs, pollsOf(host, job)...)
		}
	}
	i := slices.IndexFunc(runs, func(r history.Run) bool { return r.ID == id && r.Job == job })
	if i < 0 {
		return history.Run{}, false
	}
	return runs[i], true
}
