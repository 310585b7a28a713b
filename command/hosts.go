package command

import (
	"cmp"
	"context"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
)

// listedHosts is the maximum number of host or job names that a message lists.
const listedHosts = 10

const (
	// manyMembers is the largest cluster whose nodes are all named.
	manyMembers = 20
	// fewHosts is the largest number of hosts that each get their own line for the same problem.
	fewHosts = 3
)

const confinedHint = "this confined worker shows only its own host: ask a voter to see the other hosts"

// namesakes returns all jobs with the name given on the command line: first the connected node's job, if any, and
// then the jobs of other hosts. If node is "" and a shared job has the name, only the shared job is returned. Errors
// are ignored, because the caller's next request reports them.
func (c *command) namesakes(ctx context.Context, node string) []api.Job {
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

// hostsOf returns the hosts of some jobs, sorted.
func hostsOf(jobs []api.Job) (hosts []string) {
	for _, j := range jobs {
		if j.Host != "" {
			hosts = append(hosts, j.Host)
		}
	}
	slices.Sort(hosts)
	return hosts
}

// chooseNode points the client to the node that a command is about, and returns its name. That is the value of -node,
// or else the other host to which the job belongs, or "".
func (c *command) chooseNode(ctx context.Context, node string) (string, error) {
	named := node != "" && node != api.OwnerNode
	if named && c.belongsTo(ctx, node) {
		c.client = c.client.OnNode(node)
		return node, nil
	}
	jobs := c.namesakes(ctx, node)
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
func (c *command) belongsTo(ctx context.Context, host string) bool {
	job, _ := c.client.OnNode(host).Job(ctx, c.job) // the next request reports an error
	return job.Host == host
}

// chooseNamedNode is like chooseNode, for commands in which -node must be the name of a node.
func (c *command) chooseNamedNode(ctx context.Context, node string) (string, error) {
	if node == allNodes || node == api.OwnerNode {
		return "", usagef("-node=%s: must be the name of a node", node)
	}
	return c.chooseNode(ctx, node)
}

// The help texts of -node in commands that show one job.
const (
	hostFlagUsage = "Select the Local job or crontab entry of this `NODE`, if several hosts have a job with the same name."
	nodeFlagUsage = hostFlagUsage + " For an EveryNode job, show only this node."
)

// withHostFlag adds -node to a command that shows one job.
func (c *command) withHostFlag(usage string, run action) action {
	node := c.flags.String("node", "", usage)
	return func(ctx context.Context) error {
		if _, err := c.chooseNamedNode(ctx, *node); err != nil {
			return err
		}
		return run(ctx)
	}
}

// unknownJob explains that the connected agent does not have the job in the arguments.
func (c *command) unknownJob(ctx context.Context) *failure {
	jobs, _ := c.client.AllNodes().QueryJobs(ctx, api.JobQuery{Name: c.job}) // only for the wording
	hosts := hostsOf(slices.DeleteFunc(jobs, func(j api.Job) bool { return !j.Remote }))
	if len(hosts) > 0 {
		return failf("the job %q belongs to %s", c.job, namesText(hosts, listedHosts)).withHint("run this command there, or ask that agent with -address")
	}
	grouped, _ := c.client.GroupedJobs(ctx) // only for the wording
	known := slices.Concat(grouped.Jobs, lists.Map(grouped.Groups, func(g api.JobGroup) api.Job { return g.Sample }))
	for _, job := range known {
		if slices.Contains(job.FormerNames, c.job) {
			return failf("the job %q was renamed to %q", c.job, job.Name).withHint("repeat the command with the new name")
		}
	}
	hint := "yacron2 jobs shows all jobs"
	if c.asksConfined(ctx) {
		hint = confinedHint
	}
	return failf("the agent has no job %q%s", c.job, didYouMean(c.job, jobNames(known))).withHint("%s", hint)
}

// asksConfined reports whether the connected agent is known to be a confined worker.
func (c *command) asksConfined(ctx context.Context) bool {
	cluster, _ := c.client.Cluster(ctx) // only for the wording of another error
	return cluster.Confined
}

// asksSingleAgent reports whether the connected agent is known to have no cluster. Texts then omit the name of its node.
func (c *command) asksSingleAgent(ctx context.Context) bool {
	cluster, err := c.client.Cluster(ctx)
	return err == nil && isSingleAgent(&cluster)
}

func isSingleAgent(c *api.Cluster) bool { return !c.Enabled && c.Error == "" }

// placeText says where a request was carried out. node is "" for the connected one.
func (c *command) placeText(node string) string {
	return cmp.Or(prefixed("on ", plain(node)), "at "+c.client.Address())
}

// nodeListText counts some nodes, and names the first ones.
func nodeListText(nodes []string) string {
	return count(len(nodes), "node") + " (" + namesText(nodes, listedHosts) + ")"
}

// withoutName removes the name of a host from a text, so that the texts of different hosts can be compared. It leaves
// longer words that contain the name.
func withoutName(text, host string) string {
	return regexp.MustCompile(`\b`+regexp.QuoteMeta(strings.ToValidUTF8(host, ""))+`\b`).ReplaceAllString(text, "")
}

// policyText names the clusterPolicy of a job. The API has EveryNode for crontab entries.
func policyText(j *api.Job) string {
	return cmp.Or(textIf(j.Crontab, "crontab"), j.ClusterPolicy)
}

// delayText describes the splay of a job on a node, which may be "".
func delayText(seconds float64, node string) string {
	return textIf(seconds > 0, "starts "+secondsText(&seconds)+" after each firing on "+cmp.Or(node, "this node"))
}

// lackedJobsAdvice returns advice that lists the jobs that are missing on some nodes. It returns "" if no job is
// missing, or if the nodes also have different definitions of the same job.
func lackedJobsAdvice(differences []api.Differences) string {
	const only, not = " (only on ", " (not on "
	nodes := make(map[string][]string) // by the text before them
	var order []string
	add := func(text, node string) {
		if nodes[text] == nil {
			order = append(order, text)
		}
		nodes[text] = append(nodes[text], node)
	}
	for _, d := range differences {
		if len(d.Changed) > 0 {
			return ""
		}
		for _, job := range d.Extra {
			add(job+only, d.Node)
		}
		for _, job := range d.Missing {
			add(job+not, d.Node)
		}
	}
	jobs := lists.Map(order, func(text string) string { return text + strings.Join(nodes[text], ", ") + ")" })
	return textIf(len(jobs) > 0, "The nodes differ only because these jobs are missing on some of them: "+namesText(jobs, listedHosts)+
		". Copy these jobs to the other nodes, or give them clusterPolicy: Local if they belong to one host. Then reload.")
}

// envFileAdvice names the jobs and their files if the nodes differ only in the variables of jobs that have an env_file.
// Otherwise it returns "".
func envFileAdvice(differences []api.Differences) string {
	var jobs []string
	for _, d := range differences {
		if len(d.Missing)+len(d.Extra) > 0 {
			return ""
		}
		for _, changed := range d.Changed {
			if changed.EnvFile == "" || len(changed.Keys) > 1 {
				return ""
			}
			jobs = append(jobs, changed.Job+" (env_file "+changed.EnvFile+")")
		}
	}
	slices.Sort(jobs)
	jobs = slices.Compact(jobs)
	return textIf(len(jobs) > 0, "The nodes differ only in the names of the variables of these jobs: "+namesText(jobs, listedHosts)+
		". Set the same variables on all nodes, in that file and in the job's environment. The values may differ.")
}
