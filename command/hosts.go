package command

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/jobset"
)

// namesakes returns all jobs with the name given on the command line: first the connected node's job, if any, and
// then the jobs of other hosts. If node is "" and a shared job has the name, only the shared job is returned. Errors
// are ignored, because the caller's next request reports them.
func namesakes(ctx context.Context, c *command, node string) []api.Job {
	own, err := c.client.Job(ctx, c.job)
	if err != nil && api.StatusOf(err) != http.StatusNotFound {
		return nil
	}
	if err == nil && own.Host == "" && node == "" {
		return []api.Job{own}
	}
	jobs, _ := c.client.AllNodes().QueryJobs(ctx, api.JobQuery{Name: c.job})
	return jobs
}

// chooseNode points the client to the node that a command is about, and returns its name. That is the value of -node,
// or else the other host to which the job belongs, or "".
func chooseNode(ctx context.Context, c *command, node string) (string, error) {
	named := node != "" && node != api.OwnerNode
	if named && belongsTo(ctx, c, node) {
		c.client = c.client.OnNode(node)
		return node, nil
	}
	jobs := namesakes(ctx, c, node)
	hosts := hostsOf(jobs)
	switch {
	case len(jobs) == 0 || jobs[0].Host == "" || slices.Contains(hosts, node):
	case named && c.asksConfined(ctx):
		return "", failf(confinedHint)
	case named:
		return "", failf("node %s has no job %q of its own", node, c.job).withHint("it exists on %s", namesText(hosts, listedHosts))
	case len(hosts) == 1:
		node = textIf(jobs[0].Remote, hosts[0])
	case jobs[0].Crontab && !jobs[0].Remote: // All hosts number their entries in the same way.
		c.hintf("using the crontab entry on %s; use -node to select one of %s", jobs[0].Host, namesText(hosts, listedHosts))
	default:
		return "", usagef("several hosts have their own job %q: %s", c.job, namesText(hosts, listedHosts)).withHint("choose one with -node")
	}
	if node != api.OwnerNode {
		c.client = c.client.OnNode(node)
	}
	return node, nil
}

// belongsTo reports whether a host has its own job with the name in the arguments. This is cheaper than namesakes.
func belongsTo(ctx context.Context, c *command, host string) bool {
	job, _ := c.client.OnNode(host).Job(ctx, c.job) // the next request reports an error
	return job.Host == host
}

// chooseNamedNode is like chooseNode, for commands in which -node must be the name of a node.
func chooseNamedNode(ctx context.Context, c *command, node string) (string, error) {
	if node == allNodes || node == api.OwnerNode {
		return "", usagef("-node=%s: must be the name of a node", node)
	}
	return chooseNode(ctx, c, node)
}

// placeText says where a request was carried out. node is "" for the connected one.
func placeText(c *command, node string) string {
	return cmp.Or(prefixed("on ", plain(node)), "at "+c.client.Address())
}

// allNodes is the value of -node for every node.
const allNodes = "all"

// runsOnEachNode reports whether each node decides its own firings of a shared job.
func runsOnEachNode(job *api.Job) bool {
	return job.ClusterPolicy == "" || job.ClusterPolicy == string(election.EveryNode)
}

// knownHosts returns the connected node, and the other nodes whose names it knows.
func knownHosts(cluster *api.Cluster) []health.Host {
	hosts := []health.Host{{Name: cluster.NodeName, Tags: cluster.Tags, Worker: cluster.Worker, Confined: cluster.Confined}}
	listed := map[string]bool{"": true, cluster.NodeName: true}
	add := func(host health.Host) {
		if !listed[host.Name] {
			listed[host.Name], hosts = true, append(hosts, host)
		}
	}
	for _, p := range cluster.Peers {
		add(health.Host{Name: string(p.NodeName), Tags: p.Tags, Worker: p.Worker, Confined: p.Confined, NoSharedJobs: p.NoSharedJobs})
	}
	for _, m := range cluster.Roster {
		add(health.Host{Name: m.Name, Tags: m.Tags, Worker: !m.Vote, Confined: m.Confined})
	}
	return hosts
}

// getsSharedJob reports whether a host may run a shared job.
func getsSharedJob(host *health.Host, job *api.Job) bool {
	selector := election.Selector(job.Nodes)
	withheld := slices.ContainsFunc(healthOf(job).Withheld, func(w api.Withheld) bool { return slices.Contains(w.Nodes, host.Name) })
	switch {
	case host.NoSharedJobs || withheld:
		return false
	case host.Confined && !runsOnEachNode(job):
		return selector.NamesConfined(host.Name, host.Tags)
	}
	return host.Matches(selector, runsOnEachNode(job))
}

// isJob reports whether any host has a job with exactly this name.
func isJob(ctx context.Context, c *command, name string) bool {
	jobs, _ := c.client.AllNodes().QueryJobs(ctx, api.JobQuery{Name: name}) // The next request reports an error.
	return len(jobs) > 0
}

// checkNames returns an error for the first name that no job of any host has. It skips patterns.
func checkNames(ctx context.Context, c *command, patterns []string) error {
	for _, name := range slices.DeleteFunc(slices.Clone(patterns), jobset.IsPattern) {
		_, err := c.client.Job(ctx, name)
		if api.StatusOf(err) == http.StatusNotFound {
			var ofOtherHosts []api.Job
			if ofOtherHosts, err = c.client.AllNodes().QueryJobs(ctx, api.JobQuery{Name: name}); err == nil && len(ofOtherHosts) == 0 {
				c.job = name
				return c.unknownJob(ctx).withHint("nothing was changed")
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}
