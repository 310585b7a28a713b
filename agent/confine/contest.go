package confine

import (
	"maps"
	"reflect"
	"slices"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// This file works out which confined workers the others must know: the first candidates for each job, and the holders of
// runs.

// order is a result of election.Rank, with the workers from which it was computed.
type order struct{ workers, ranked []string }

// contests builds the gossip.Contest of each review.
type contests struct {
	latest *gossip.Contest
	orders map[string][]order // by hash key; kept because ranking a large pool is expensive
}

// next returns the contest for some jobs. The pointer stays the same unless the contest has changed.
func (c *contests) next(jobs []*jobspec.Job, cluster election.Distribution, members []Member, holders []string) *gossip.Contest {
	earlier := c.orders
	c.orders = make(map[string][]order)
	contest := &gossip.Contest{Holders: holders}
	for _, job := range jobs {
		queues := job.Queues(cluster)
		if len(queues) == 0 {
			continue
		}
		workers := admitted(job, members)
		if len(workers) == 0 {
			continue
		}
		for _, q := range queues {
			ranking := election.Ranking{Job: job.Name, Workers: c.rank(q.Key, workers, earlier), Count: q.Length, RunsAlone: !job.NeedsMajority()}
			contest.Rankings = append(contest.Rankings, ranking)
		}
	}
	if !reflect.DeepEqual(contest, c.latest) {
		c.latest = contest
	}
	return c.latest
}

// rank is election.Rank, and reuses the results of this review and the previous one.
func (c *contests) rank(key string, workers []string, earlier map[string][]order) []string {
	matches := func(o order) bool { return slices.Equal(o.workers, workers) }
	if i := slices.IndexFunc(c.orders[key], matches); i >= 0 {
		return c.orders[key][i].ranked
	}
	var o order
	if i := slices.IndexFunc(earlier[key], matches); i >= 0 {
		o = earlier[key][i]
	} else {
		o = order{workers, election.Rank(key, workers)}
	}
	c.orders[key] = append(c.orders[key], o)
	return o.ranked
}

// admitted returns the confined workers that may run a job.
func admitted(job *jobspec.Job, members []Member) (workers []string) {
	for _, m := range members {
		if m.Confined && job.AdmitsConfined(m.Name, m.Tags) {
			workers = append(workers, m.Name)
		}
	}
	return workers
}

// runsByNode returns the keys of the Leader and PreferLeader jobs that each node is running, according to the states or
// the history. Only the history shows a run that has started without a majority.
func (g *Guard) runsByNode(jobs []*jobspec.Job, names core.Names, holdings map[string][]string) map[string][]string {
	hasOwner := make(map[core.JobID]bool, len(jobs))
	for _, job := range jobs {
		hasOwner[names.ID(job.Name)] = job.ClusterPolicy != election.EveryNode
	}
	runs := make(map[string][]string, len(holdings))
	maps.Copy(runs, holdings)
	for _, run := range g.cfg.History.ClusterStarted() {
		if id := names.ID(run.Job); hasOwner[id] && !slices.Contains(runs[run.Node], string(id)) {
			runs[run.Node] = append(slices.Clip(runs[run.Node]), string(id))
		}
	}
	return runs
}

// assignContest gives the contest to each confined worker that has a pool, together with the removed nodes that still
// have a run of one of its jobs.
func (g *Guard) assignContest(jobs []*jobspec.Job, members []Member, senders map[string]*sender, runs map[string][]string) {
	var holders, removed []string
	for _, node := range slices.Sorted(maps.Keys(runs)) {
		switch {
		case senders[node] != nil:
			holders = append(holders, node)
		case node != "" && !slices.ContainsFunc(members, func(m Member) bool { return m.Name == node }):
			removed = append(removed, node)
		}
	}

	contest := g.contests.next(jobs, g.cfg.Distribution(), members, holders)
	for _, s := range senders {
		if s.scope.Pool == nil {
			continue
		}
		s.scope.Contest = contest
		for _, node := range removed {
			if slices.ContainsFunc(runs[node], func(key string) bool { return s.hasStateOf(core.JobID(key)) }) {
				s.scope.RemovedHolders = append(s.scope.RemovedHolders, node)
			}
		}
	}
}
