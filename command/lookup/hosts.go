package lookup

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/jobset"
)

// Namesakes returns all jobs with the name given on the command line: first the connected node's job, if any, and
// then the jobs of other hosts. If node is "" and a shared job has the name, only the shared job is returned. Errors
// are ignored, because the caller's next request reports them.
func Namesakes(ctx context.Context, c *base.Command, node string) []api.Job {
	own, err := c.Client.Job(ctx, c.Job)
	if err != nil && api.StatusOf(err) != http.StatusNotFound {
		return nil
	}
	if err == nil && own.Host == "" && node == "" {
		return []api.Job{own}
	}
	jobs, _ := c.Client.AllNodes().QueryJobs(ctx, api.JobQuery{Name: c.Job})
	return jobs
}

// ChooseNode points the client to the node that a command is about, and returns its name. That is the value of -node,
// or else the other host to which the job belongs, or "".
func ChooseNode(ctx context.Context, c *base.Command, node string) (string, error) {
	named := node != "" && node != api.OwnerNode
	if named && belongsTo(ctx, c, node) {
		c.Client = c.Client.OnNode(node)
		return node, nil
	}
	jobs := Namesakes(ctx, c, node)
	hosts := base.HostsOf(jobs)
	switch {
	case len(jobs) == 0 || jobs[0].Host == "" || slices.Contains(hosts, node):
	case named && c.AsksConfined(ctx):
		return "", base.Failf(base.ConfinedHint)
	case named:
		return "", base.Failf("node %s has no job %q of its own", node, c.Job).WithHint("it exists on %s", render.Names(hosts, render.ListedHosts))
	case len(hosts) == 1:
		node = render.If(jobs[0].Remote, hosts[0])
	case jobs[0].Crontab && !jobs[0].Remote: // All hosts number their entries in the same way.
		c.Hintf("using the crontab entry on %s; use -node to select one of %s", jobs[0].Host, render.Names(hosts, render.ListedHosts))
	default:
		return "", base.Usagef("several hosts have their own job %q: %s", c.Job, render.Names(hosts, render.ListedHosts)).WithHint("choose one with -node")
	}
	if node != api.OwnerNode {
		c.Client = c.Client.OnNode(node)
	}
	return node, nil
}

// belongsTo reports whether a host has its own job with the name in the arguments. This is cheaper than namesakes.
func belongsTo(ctx context.Context, c *base.Command, host string) bool {
	job, _ := c.Client.OnNode(host).Job(ctx, c.Job) // the next request reports an error
	return job.Host == host
}

// ChooseNamedNode is like ChooseNode, for commands in which -node must be the name of a node.
func ChooseNamedNode(ctx context.Context, c *base.Command, node string) (string, error) {
	if node == AllNodes || node == api.OwnerNode {
		return "", base.Usagef("-node=%s: must be the name of a node", node)
	}
	return ChooseNode(ctx, c, node)
}

// PlaceText says where a request was carried out. node is "" for the connected one.
func PlaceText(c *base.Command, node string) string {
	return cmp.Or(render.Prefixed("on ", render.Plain(node)), "at "+c.Client.Address())
}

// AllNodes is the value of -node for every node.
const AllNodes = "all"

// RunsOnEachNode reports whether each node decides its own firings of a shared job.
func RunsOnEachNode(job *api.Job) bool {
	return job.ClusterPolicy == "" || job.ClusterPolicy == string(election.EveryNode)
}

// KnownHosts returns the connected node, and the other nodes whose names it knows.
func KnownHosts(cluster *api.Cluster) []health.Host {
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

// GetsSharedJob reports whether a host may run a shared job.
func GetsSharedJob(host *health.Host, job *api.Job) bool {
	selector := election.Selector(job.Nodes)
	withheld := slices.ContainsFunc(view.HealthOf(job).Withheld, func(w api.Withheld) bool { return slices.Contains(w.Nodes, host.Name) })
	switch {
	case host.NoSharedJobs || withheld:
		return false
	case host.Confined && !RunsOnEachNode(job):
		return selector.NamesConfined(host.Name, host.Tags)
	}
	return host.Matches(selector, RunsOnEachNode(job))
}

// IsJob reports whether any host has a job with exactly this name.
func IsJob(ctx context.Context, c *base.Command, name string) bool {
	jobs, _ := c.Client.AllNodes().QueryJobs(ctx, api.JobQuery{Name: name}) // The next request reports an error.
	return len(jobs) > 0
}

// CheckNames returns an error for the first name that no job of any host has. It skips patterns.
func CheckNames(ctx context.Context, c *base.Command, patterns []string) error {
	for _, name := range slices.DeleteFunc(slices.Clone(patterns), jobset.IsPattern) {
		_, err := c.Client.Job(ctx, name)
		if api.StatusOf(err) == http.StatusNotFound {
			var ofOtherHosts []api.Job
			if ofOtherHosts, err = c.Client.AllNodes().QueryJobs(ctx, api.JobQuery{Name: name}); err == nil && len(ofOtherHosts) == 0 {
				c.Job = name
				return c.UnknownJob(ctx).WithHint("nothing was changed")
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}
