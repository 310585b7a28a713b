package simulation

import (
	"slices"

	"github.com/yacron2/yacron2/agent/confine"
	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/election"
)

// In these scenarios all workers have workerTag. The last one is not confined, so it can run the pinned jobs.
var confinedScenarios = []scenario{
	{name: "quiet, confined, drains", store: gossip, size: 3, workers: 3, confined: 2, drains: true, quiet: true, elected: election.SingleLeader},
	{name: "gossip, confined, one voter", store: gossip, size: 1, workers: 3, confined: 2, elected: election.SingleLeader},
	{name: "gossip, confined, disks lost", store: gossip, size: 3, workers: 3, confined: 2, wipes: true, elected: election.Spread},
	{name: "gossip, confined, roles change", store: gossip, size: 3, workers: 4, confined: 2, promotes: true, elected: election.SingleLeader},
	{name: "gossip, confined, regrouped", store: gossip, size: 3, workers: 3, confined: 2, regroups: true, elected: election.Spread},
	{name: "quiet, confined, compromised", store: gossip, size: 3, workers: 3, confined: 2, compromised: true, quiet: true, elected: election.Spread},
	{name: "gossip, confined, compromised", store: gossip, size: 3, workers: 2, confined: 1, compromised: true, elected: election.Spread},
}

const workerTag = "web"

// withTagged adds the chains that confined workers may run.
func (s jobSet) withTagged() jobSet {
	tagged := []chain{
		periodic(1000, &job{Job: core.Job{ID: "web-tick"}, lasts: 50}),
		periodic(2000, &job{Job: core.Job{ID: "web-all", OnMissed: core.RunAll}, lasts: 100}),
		periodic(4000, &job{Job: core.Job{ID: "web-forbid", Concurrency: core.Forbid, Retry: retry}, lasts: 1500, fails: 3}),
		periodic(5000, &job{Job: core.Job{ID: "web-long", Concurrency: core.Forbid}, lasts: 7000}),
		periodic(3000, &job{Job: core.Job{ID: "web-replace", Concurrency: core.Replace}, lasts: 3500}),
		periodic(6000,
			&job{Job: core.Job{ID: "web-build", Retry: retry}, lasts: 100, fails: 4},
			&job{Job: core.Job{ID: "web-publish", After: after("web-build"), Retry: retry}, lasts: 300, fails: 3},
			&job{Job: core.Job{ID: "web-added", After: after("web-build")}, lasts: 50, second: true}),
	}
	for i := range tagged {
		tagged[i].tagged = true
	}
	return newJobSet(slices.Concat(s.chains, tagged))
}

// isTagged reports whether a name is that of a job with workerTag, and so also of a key that confined workers may write.
func (s jobSet) isTagged(name core.JobID) bool { return slices.Contains(s.taggedJobs, name) }

func (n *node) isConfined() bool { return n.index >= n.size && n.index < n.size+n.confined }

func (w *world) nodeNamed(name string) *node {
	return w.nodes[slices.IndexFunc(w.nodes, func(n *node) bool { return n.name == name })]
}

func (n *node) tags() []string {
	if n.confined == 0 || n.index < n.size {
		return nil
	}
	return []string{workerTag}
}

// isIndirect reports whether this node's roster rules out a connection with another node.
func (n *node) isIndirect(o *node) bool {
	eitherConfined := n.isConfined() || o.isConfined()
	return eitherConfined && n != o && n.isWorker(n.name) && n.isWorker(o.name)
}

// connectsTo reports whether two nodes both accept a connection between them.
func (n *node) connectsTo(o *node) bool { return !n.isIndirect(o) && !o.isIndirect(n) }

// addConfinement completes the state of an election with confined workers, as package gossip does.
func (a *agent) addConfinement(s *election.State) {
	s.Confined = a.isConfined()
	s.Tags = a.tags()

	var direct []election.Peer
	var indirect []election.IndirectWorker
	for _, p := range s.Peers {
		o := a.nodeNamed(p.NodeName)
		p.Confined = o.isConfined()
		p.Tags = o.tags()
		if a.isIndirect(o) {
			indirect = append(indirect, election.IndirectWorker{Name: o.name, Tags: p.Tags, Confined: p.Confined})
		} else {
			direct = append(direct, p)
		}
	}
	s.Peers = slices.Concat(direct, election.IndirectPeers(indirect, direct))
}

// readableBy is register.Config.Confined.
func (w *world) readableBy(node string) (keys []string, confined bool) {
	if !w.nodeNamed(node).isConfined() {
		return nil, false
	}
	return confine.ScopeOf(keysOf(w.taggedJobs)).Readable, true
}

// receive passes a message to the register. As on a connection, the sender is known whatever the message says.
func (a *agent) receive(from *node, m register.Message) {
	if from.isConfined() && from != a.node {
		m = confine.WithinScope(confine.ScopeOf(keysOf(a.taggedJobs)), m, a.gossip, a.now())
		m.From = from.name
		m.To = a.name
	}
	if a.isConfined() {
		a.checkDisclosure(m)
	}
	a.gossip.Receive(m, a.clock())
}

// checkDisclosure checks that a message to a confined worker is only about the states of its jobs.
func (w *world) checkDisclosure(m register.Message) {
	const rule = "a confined worker learns of another state"
	for _, r := range m.Requests {
		w.check(w.isTagged(core.JobID(r.Key)), rule, r.Key)
	}
	for _, r := range m.Replies {
		w.check(w.isTagged(core.JobID(r.Key)), rule, r.Key)
	}
	if m.Beat == nil {
		return
	}
	for _, c := range m.Beat.Copies {
		w.check(w.isTagged(core.JobID(c.Key)), rule, c.Key)
	}
}
