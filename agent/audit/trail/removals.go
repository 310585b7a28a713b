package trail

import (
	"encoding/json"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// memberKind is the kind of the annotations with a memberChange.
const memberKind = "member"

// memberChange says that a node has left the cluster, or is back. A dead node cannot record that itself.
type memberChange struct {
	Node  string `json:"node"`
	Event string `json:"event"` // audit.Removed or audit.Returned
}

// members follows the views of a cluster. They show a removal however it was made.
type members struct {
	mu      sync.Mutex
	removed map[string]time.Time // has the nodes that views have named; zero: it is a member
}

// changes returns in what a view differs from the earlier ones.
func (m *members) changes(view *election.View, now time.Time) (changes []memberChange) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.removed == nil {
		m.removed = make(map[string]time.Time)
	}
	named := namedNodes(view)
	for node, answers := range named {
		switch {
		case m.removed[node].IsZero():
			m.removed[node] = time.Time{}
		case answers:
			m.removed[node] = time.Time{}
			changes = append(changes, memberChange{node, audit.Returned})
		}
	}
	for node, recorded := range m.removed {
		answers, isNamed := named[node]
		switch {
		case recorded.IsZero() && !answers && scheduler.Removed(view, node):
			m.removed[node] = now
			changes = append(changes, memberChange{node, audit.Removed})
		case !recorded.IsZero() && !isNamed && now.Sub(recorded) > audit.RecordEvery: // Its own next load shows a return.
			delete(m.removed, node)
		}
	}
	return changes
}

// namedNodes returns whether each node that a view names answers.
func namedNodes(view *election.View) map[string]bool {
	answers := make(map[string]bool)
	for _, p := range view.Peers() {
		if p.NodeName != "" {
			answers[p.NodeName] = p.Status.Fresh()
		}
	}
	if lease := view.Lease(); lease != nil {
		for _, c := range lease.Candidates {
			answers[c.NodeName] = true
		}
		for _, node := range lease.Removed {
			answers[node] = false
		}
	}
	return answers
}

// ViewChanged records the nodes that have left the cluster or returned to it. view may be nil.
func (s *Schedules) ViewChanged(view *election.View) {
	if view == nil || view.Confined() { // A confined worker knows only some of the members.
		return
	}
	for _, change := range s.members.changes(view, time.Now()) {
		s.annotate(history.Annotation{Kind: memberKind, At: time.Now()}, change)
	}
}

// removals returns the removals and returns that any node has recorded.
func (s *Schedules) removals() (loads []audit.ConfigLoad, err error) {
	for r, err := range s.Archive.All(archive.Query{Kind: memberKind}) {
		if err != nil {
			return nil, err
		}
		var change memberChange
		if !ofConfined(r.Annotation) && json.Unmarshal(r.Annotation.Data, &change) == nil {
			loads = append(loads, audit.ConfigLoad{Node: change.Node, At: r.Annotation.At, Event: change.Event})
		}
	}
	return loads, nil
}
