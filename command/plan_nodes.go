package command

import (
	"slices"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
)

// warnUnmatched warns of the jobs whose nodes match none of the members, unless these are not known.
func warnUnmatched(e Env, members []api.TaggedNode, jobs []config.Definition) {
	for _, d := range jobs {
		job := d.Job
		if len(members) == 0 || len(job.Nodes) == 0 || !job.Enabled {
			continue
		}
		matches := func(m api.TaggedNode) bool {
			host := health.Host{Name: m.Name, Tags: m.Tags, Worker: m.Worker}
			return host.Matches(job.Nodes, job.ClusterPolicy == election.EveryNode)
		}
		if !slices.ContainsFunc(members, matches) {
			e.warnf("job %q will not run, because no node matches %s: correct nodes, or add the tag to cluster.tags of a node", job.Name, job.Nodes)
		}
	}
}
