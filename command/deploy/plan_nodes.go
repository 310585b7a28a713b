package deploy

import (
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/describe"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// explainPlacement says where jobs will not run, or run at a risk. It says nothing if the members are not known.
func explainPlacement(e base.Env, members []api.TaggedNode, definitions []config.Definition) {
	if len(members) == 0 {
		return
	}
	hosts := lists.Map(members, func(m api.TaggedNode) health.Host {
		return health.Host{Name: m.Name, Tags: m.Tags, Worker: m.Worker, Confined: m.Confined}
	})
	jobs := lists.Map(definitions, func(d config.Definition) *jobspec.Job { return d.Job })
	jobspec.Link(jobs)
	for _, job := range jobs {
		if job.Enabled {
			explainHosts(e, hosts, job)
		}
	}
}

func explainHosts(e base.Env, hosts []health.Host, job *jobspec.Job) {
	perHost := job.ClusterPolicy == election.EveryNode
	var confined, trusted []string
	for _, host := range hosts {
		switch {
		case !describe.Gets(&host, job, perHost):
		case host.Confined:
			confined = append(confined, host.Name)
		default:
			trusted = append(trusted, host.Name)
		}
	}

	withheld := describe.Withheld(hosts, job)
	for _, w := range withheld {
		e.Warnf("job %q does not run on %s", job.Name, view.WithheldText(w))
	}
	unmatched := len(job.Nodes) > 0 && len(confined)+len(trusted) == 0
	switch {
	case unmatched && len(withheld) > 0:
		e.Warnf("job %q will not run, because no other node matches %s", job.Name, job.Nodes)
	case unmatched:
		e.Warnf("job %q will not run, because no node matches %s: correct the job's nodes setting, or %s", job.Name, job.Nodes, health.HowToTag)
	case !perHost && len(confined) > 0 && len(trusted) > 0:
		e.Notef("note: job %q selects confined workers (%s): anyone with root access to those workers can also repeat or stop the job on %s",
			job.Name, render.Names(confined, render.ListedHosts), render.Names(trusted, render.ListedHosts))
	}
}
