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

// memberKind is the kind of the notes with a memberChange.
const memberKind = "member"

// memberChange says that a node has left the cluster, or is back. A dead node cannot note that itself.
type memberChange struct {
	Node  string `json:"node"`
	Event string `json:"event"` // audit.Removed or audit.Returned
}

// members follows the views of a cluster. They show a removal however it was made.
type members struct {
	mu      sync.Mutex
	removed map[string]bool // has each node that a view has named
}

// changes returns in what a view differs from the earlier ones.
func (m *members) changes(view *election.View) (changes []memberChange) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.removed == nil {
		m.removed = make(map[string]bool)
	}
	named := namedNodes(view)
	for node, answers := range named {
		switch {
		case !m.removed[node]:
			m.removed[node] = false
		case answers:
			m.removed[node] = false
			changes = append(changes, memberChange{node, audit.Returned})
		}
	}
	for node, noted := range m.removed {
		if !noted && !named[node] && scheduler.Removed(view, node) {
			m.removed[node] = true
			changes = append(changes, memberChange{node, audit.Removed})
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

// ViewChanged notes the nodes that have left the cluster or returned to it. view may be nil.
func (s *Schedules) ViewChanged(view *election.View) {
	if view == nil {
		return
	}
	for _, change := range s.members.changes(view) {
		s.note(history.Note{Kind: memberKind, At: time.Now()}, change)
	}
}

// removals returns the removals and returns that any node has noted.
func (s *Schedules) removals() (loads []audit.Load, err error) {
	for r, err := range s.Archive.All(archive.Query{Kind: memberKind}) {
		if err != nil {
			return nil, err
		}
		var change memberChange
		if json.Unmarshal(r.Note.Data, &change) == nil {
			loads = append(loads, audit.Load{Node: change.Node, At: r.Note.At, Event: change.Event})
		}
	}
	return loads, nil
}
