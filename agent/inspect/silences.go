package inspect

import (
	"slices"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Silences returns the silences that are in effect.
func (in *Inspector) Silences() health.Silences {
	return health.Silences{Active: lists.Map(in.cfg.History.Silences().InEffect(), APISilence), LabelsOf: in.labelsOf}
}

// labelsOf returns the labels of a host's own job. If the host has no such job, it returns the labels of this node's job.
func (in *Inspector) labelsOf(job, host string) map[string]string {
	if host != "" && host != in.local.Name() && in.local.Config().Cluster != nil {
		if status, ok := hostjobs.Find(in.cfg.History.Host(host), job, in.clock.Now()); ok {
			return status.Job.Labels
		}
	}
	return in.cfg.History.Pauses.LabelsOf(job)
}

// IsSilenced reports whether a silence covers a problem that need not be in the current list.
func (in *Inspector) IsSilenced(p *health.Problem) bool {
	silences := in.Silences()
	if len(silences.Active) == 0 {
		return false
	}
	progress := in.cfg.Dispatcher.Progress(p.Job)
	return silences.CoverRecorded(p, progress == nil || !progress.Shared)
}

// APISilence converts a stored silence.
func APISilence(s history.Silence) api.Silence {
	target := jobset.TargetOf(s.Match)
	return api.Silence{
		Match: target.Pattern, Labels: api.LabelsOf(target.Labels), Node: s.Node,
		Since: api.At(s.Since), Until: api.At(s.Until), Note: s.Note, By: s.By,
	}
}

// KnowsHost reports whether a name is that of a member, or of a drained node that is expected to return.
func (in *Inspector) KnowsHost(name string) bool {
	s := in.snapshot()
	isDrained := s.view != nil && s.view.Drained(name)
	return isDrained || slices.ContainsFunc(s.findHosts(), func(h health.Host) bool { return h.Name == name })
}
