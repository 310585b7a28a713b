package trail

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Voters check the form of a confined worker's annotations, but cannot know whether they are true. This file limits
// their effect to the worker itself.

// maxConfinedSets is how many bytes of JSON an audit unpacks for all schedule sets of one confined worker.
const maxConfinedSets = 512 << 10

// ofConfined reports whether an annotation of this package is from a confined worker. Voters mark those with HostJob.
func ofConfined(n *history.Annotation) bool { return n.HostJob }

// idIn returns the ID of a schedule set or a replica in an annotation. The IDs of a confined worker never equal
// the IDs of a different node.
func idIn(n *history.Annotation, id string) string {
	if ofConfined(n) {
		return n.Node + "\x00" + id
	}
	return id
}

// confineLoad corrects the configuration load in an annotation of a confined worker.
func confineLoad(l *audit.ConfigLoad, n *history.Annotation) {
	l.Confined = true
	l.SetID = idIn(n, l.SetID)
	l.ReplicaID = idIn(n, l.ReplicaID)
	if l.Event == audit.Removed || l.Event == audit.Returned {
		l.Event = ""
	}
}

// confineAction corrects the action in an annotation of a confined worker, which can act only on itself.
func confineAction(a *api.Action, n *history.Annotation) {
	a.Node = n.Node
	a.Target = n.Node
	a.At = api.At(n.At)
	a.Detail = strings.TrimSuffix("as the confined worker reports: "+a.Detail, ": ")
}

// withheldFrom reports whether a node is a confined worker that does not get a job, and so has none of its records.
func (in *inquiry) withheldFrom(node, job string) bool {
	view := in.View()
	if view == nil || !view.IsConfined(node) {
		return false
	}
	status, configured := in.Job(job)
	return configured && slices.ContainsFunc(view.PeersNamed(node), func(p *election.Peer) bool {
		return status.Job.RefusesConfined(node, p.Tags) != ""
	})
}
