package inspect

import (
	"slices"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Silences returns the silences that are in effect.
func (in *Inspector) Silences() health.Silences {
	return health.Silences{Active: lists.Map(in.cfg.History.Silences().InEffect(), APISilence), Match: history.Match}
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
	return api.Silence{Match: s.Match, Node: s.Node, Since: api.At(s.Since), Until: api.At(s.Until), Note: s.Note, By: s.By}
}

// KnowsHost reports whether a name is that of a member, or of a drained node that is expected to return.
func (in *Inspector) KnowsHost(name string) bool {
	s := in.snapshot()
	isDrained := s.view != nil && s.view.Drained(name)
	return isDrained || slices.ContainsFunc(s.findHosts(), func(h health.Host) bool { return h.Name == name })
}
