package control

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
)

// checkMember returns an error if the connected node cannot run a command on all nodes, because it is confined, was
// removed, or has not joined its cluster.
func checkMember(cluster *api.Cluster) error {
	if cluster.Confined {
		return base.Failf(base.ConfinedHint)
	}
	if cluster.NoVote != "" && cluster.ClusterID == "" {
		return base.Failf("no other node can be reached: %s", cluster.NoVote)
	}
	return nil
}

var errNoConnections = errors.New("the nodes of a lease backend have no connections to each other: ask each agent with -address")

// runOnAll starts the job on every node on which it may run, at once or in batches. tagged is the result of taggedNodes.
func (c *jobRun) runOnAll(ctx context.Context, tagged []string) error {
	to, err := c.findTargets(ctx, tagged)
	switch {
	case err != nil:
		return err
	case to.exclusive && len(to.nodes) > 1 && c.batch != 1:
		return base.Failf("%s can't run on all nodes at once: its runs may not overlap", c.Job).
			WithHint("specify one node, use -batch 1, or set the job's clusterPolicy to EveryNode")
	case c.batch > 0:
		return c.roll(ctx, to)
	}
	nodes := to.nodes
	starts, errs := make([]api.Start, len(nodes)), make([]error, len(nodes))
	lists.Parallel(nodes, func(i int, node string) { starts[i], errs[i] = c.startOn(ctx, node) })
	code := base.ExitOK
	var running []api.Start
	for i, start := range starts {
		c.recordStart(nodes[i], time.Time{}, start, errs[i])
		switch {
		case errs[i] != nil:
			code = c.Report(errs[i])
		case start.State == api.StartFailed:
			c.Errorf("%s: the job did not start: %s", start.Node, start.Reason)
			code = base.ExitFailed
		case c.wait:
			running = append(running, start)
		default:
			printStart(c.Command, start, "on "+render.Plain(start.Node))
		}
	}
	if len(running) > 0 {
		code = max(code, c.await(ctx, running...))
	}
	return base.ExitCode(code)
}

// targets are the nodes on which runOnAll starts a job.
type targets struct {
	cluster   *api.Cluster // at the time when the nodes were chosen
	nodes     []string     // sorted
	away      []string     // the workers that are skipped; none if all are away, so that the starts fail
	exclusive bool         // Forbid allows only one run in the whole cluster
}

func (c *jobRun) findTargets(ctx context.Context, tagged []string) (to targets, err error) {
	cluster, err := c.Client.Cluster(ctx)
	if err != nil {
		return to, err
	}
	if cluster.Confined {
		return to, base.Failf(base.ConfinedHint)
	}
	to.cluster = &cluster
	all := base.HostsOf(lookup.Namesakes(ctx, c.Command, ""))
	if len(all) == 0 {
		var job api.Job
		job, all, err = c.nodesOfSharedJob(ctx, &cluster)
		to.exclusive = job.ConcurrencyPolicy == "Forbid" && !lookup.RunsOnEachNode(&job)
	}
	if err == nil {
		all, err = c.narrowTo(tagged, all)
	}
	for _, node := range all {
		if isAway(&cluster, node) {
			to.away = append(to.away, node)
		} else {
			to.nodes = append(to.nodes, node)
		}
	}
	if len(to.nodes) == 0 {
		to.nodes, to.away = to.away, nil
	}
	return to, err
}

// nodesOfSharedJob returns the job in the arguments, and the nodes on which it may run.
func (c *jobRun) nodesOfSharedJob(ctx context.Context, cluster *api.Cluster) (job api.Job, nodes []string, err error) {
	job, err = c.Client.Job(ctx, c.Job)
	if err = cmp.Or(err, checkMember(cluster)); err != nil {
		return job, nil, err
	}
	nodes, err = matchingNodes(cluster, job.Nodes)
	if err == nil {
		nodes, err = c.withoutWithheld(ctx, cluster, nodes)
	}
	return job, nodes, err
}

// isAway reports whether a node is a worker that has probably left permanently.
func isAway(cluster *api.Cluster, node string) bool {
	return slices.ContainsFunc(cluster.Peers, func(p api.Peer) bool { return string(p.NodeName) == node && p.Away })
}

// withoutWithheld removes the confined workers that do not get the job from the nodes that it matches.
func (c *jobRun) withoutWithheld(ctx context.Context, cluster *api.Cluster, nodes []string) ([]string, error) {
	confined := slices.DeleteFunc(slices.Clone(cluster.Peers), func(p api.Peer) bool { return !p.Confined })
	if len(confined) == 0 {
		return nodes, nil
	}
	job, err := c.Client.AllNodes().Job(ctx, c.Job)
	if err != nil {
		return nil, err
	}
	var refused []string
	for _, w := range view.HealthOf(&job).Withheld {
		c.Warnf("%s does not run on %s", c.Job, view.WithheldText(w))
		refused = append(refused, w.Nodes...)
	}
	needsTag := job.ClusterPolicy != string(election.EveryNode)
	for _, p := range confined {
		if name := string(p.NodeName); needsTag && !election.Selector(job.Nodes).NamesConfined(name, p.Tags) {
			refused = append(refused, name)
		}
	}
	nodes = slices.DeleteFunc(nodes, func(node string) bool { return slices.Contains(refused, node) })
	if len(nodes) == 0 {
		return nil, errors.New("no other node matches the job's nodes setting")
	}
	return nodes, nil
}

// matchingNodes returns the nodes that a job may run on. One that has never answered is named by its address.
func matchingNodes(cluster *api.Cluster, selector election.Selector) (nodes []string, err error) {
	switch {
	case !cluster.Enabled:
		return []string{""}, nil
	case cluster.Lease != nil:
		return nil, errNoConnections
	case selector.Matches(cluster.NodeName, cluster.Tags):
		nodes = append(nodes, cluster.NodeName)
	}
	for _, p := range cluster.Peers {
		if name := string(p.NodeName); p.Status != string(election.StatusSelf) && !p.NoSharedJobs && (name == "" || selector.Matches(name, p.Tags)) {
			nodes = append(nodes, cmp.Or(name, health.HostOf(cluster, &p)))
		}
	}
	for _, m := range cluster.Roster { // A member that has just joined may not be a peer yet.
		connected := slices.ContainsFunc(cluster.Peers, func(p api.Peer) bool { return string(p.NodeName) == m.Name })
		if !connected && m.Name != cluster.NodeName && selector.Matches(m.Name, m.Tags) {
			nodes = append(nodes, m.Name)
		}
	}
	if len(nodes) == 0 {
		return nil, errors.New("no node matches the job's nodes setting")
	}
	slices.Sort(nodes)
	return slices.Compact(nodes), nil
}

// taggedNodes returns the nodes whose tags match -node. It returns none if -node may be the name of a node, or
// a list of names.
func (c *jobRun) taggedNodes(ctx context.Context) ([]string, error) {
	if c.node == "" || c.node == lookup.AllNodes || c.node == api.OwnerNode {
		return nil, nil
	}
	cluster, _ := c.Client.Cluster(ctx) // the start reports an error
	connected := cluster.Enabled && cluster.Lease == nil && checkMember(&cluster) == nil
	if !connected {
		return nil, nil
	}
	tags, unseen := tagsByNode(&cluster)
	tagged := selectedBy(c.node, &cluster, tags)
	_, isName := tags[c.node]
	// A confined worker may have chosen its name, which must not hide a tag.
	tagComesFirst := isConfined(&cluster, c.node) && len(tagged) > 0
	if isName && !tagComesFirst || slices.Contains(unseen, c.node) {
		return nil, nil
	}
	if isList := c.batch > 0 && strings.Contains(c.node, ","); isList && len(tagged) == 0 {
		return nil, nil
	}
	if len(unseen) > 0 {
		c.Warnf("the tags of %s are not known, because there is no connection", render.Names(unseen, render.ListedHosts))
	}
	if len(tagged) == 0 {
		return nil, base.Failf("no known node has the name or the tag %q", c.node).WithHint("yacron2 members lists the nodes and their tags")
	}
	return tagged, nil
}

// selectedBy returns the nodes that a term selects, as it would in the nodes of a job.
func selectedBy(term string, cluster *api.Cluster, tags map[string][]string) (nodes []string) {
	selector := election.Selector{term}
	for node := range tags {
		selects := selector.Names
		if isConfined(cluster, node) {
			selects = selector.NamesConfined
		}
		if selects(node, tags[node]) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

func isConfined(cluster *api.Cluster, peer string) bool {
	return slices.ContainsFunc(cluster.Peers, func(p api.Peer) bool { return string(p.NodeName) == peer && p.Confined })
}

// tagsByNode returns the known tags of the nodes. unseen has the names, or else the addresses, of the nodes that have
// never answered. These may have more tags than the member list says.
func tagsByNode(cluster *api.Cluster) (tags map[string][]string, unseen []string) {
	tags = map[string][]string{cluster.NodeName: cluster.Tags}
	for _, p := range cluster.Peers {
		switch {
		case p.Status == string(election.StatusSelf):
		case !p.LastSeen.IsZero(), p.Confined:
			tags[string(p.NodeName)] = p.Tags
		case len(cluster.Roster) == 0:
			unseen = append(unseen, cmp.Or(string(p.NodeName), p.Host))
		}
	}
	for _, m := range cluster.Roster {
		if _, seen := tags[m.Name]; !seen {
			tags[m.Name] = m.Tags
			unseen = append(unseen, m.Name)
		}
	}
	return tags, unseen
}

// narrowTo returns those of the job's nodes that -node selects. tagged is the result of taggedNodes.
func (c *jobRun) narrowTo(tagged, nodes []string) ([]string, error) {
	switch {
	case c.node == lookup.AllNodes:
		return nodes, nil
	case len(tagged) == 0:
		return c.listedNodes(nodes)
	}
	both := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return !slices.Contains(tagged, node) })
	if len(both) == 0 {
		return nil, base.Failf("%s is not configured to run on any node with the tag %q", c.Job, c.node).WithHint("it runs on %s", render.Names(nodes, render.ListedHosts))
	}
	return both, nil
}

// listedNodes returns the names in -node, sorted and without duplicates. Each must be one of the job's nodes.
func (c *jobRun) listedNodes(nodes []string) ([]string, error) {
	if slices.Contains(nodes, c.node) { // A name can contain a comma.
		return []string{c.node}, nil
	}
	names := strings.Split(strings.TrimSuffix(c.node, ","), ",")
	if slices.Contains(names, "") {
		return nil, base.Usagef("-node=%s: the list contains an empty name", c.node)
	}
	slices.Sort(names)
	names = slices.Compact(names)
	eligible := lists.Set(nodes)
	if others := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return eligible[name] }); len(others) > 0 {
		return nil, base.Failf("%s is not configured to run on a host named %s", c.Job, render.Names(others, render.ListedHosts)).WithHint("it runs on %s", render.Names(nodes, render.ListedHosts))
	}
	return names, nil
}

// nodeOption returns the value of -node that selects exactly some hosts for a roll.
func nodeOption(cluster *api.Cluster, hosts []string) string {
	list := strings.Join(hosts, ",")
	tags, _ := tagsByNode(cluster)
	selectsOthers := slices.ContainsFunc(selectedBy(list, cluster, tags), func(node string) bool { return node != list })
	if selectsOthers || list == lookup.AllNodes || list == api.OwnerNode {
		return list + "," // A list contains only names.
	}
	return list
}

// isConnected reports whether the connected agent is a node, or has had an answer from that node recently.
func isConnected(cluster *api.Cluster, node string) bool {
	answers := func(p api.Peer) bool { return string(p.NodeName) == node && election.Status(p.Status).Fresh() }
	return node == cluster.NodeName || slices.ContainsFunc(cluster.Peers, answers)
}
