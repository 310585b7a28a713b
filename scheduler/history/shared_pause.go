package history

import (
	"cmp"
	"slices"
	"strings"
)

// ClusterPause is the newest decision on whether a job is paused on all nodes.
type ClusterPause struct {
	Pause
	Revision uint64 `json:"revision"` // the highest one that was known when it was made, plus one
	Over     bool   `json:"over,omitempty"`
}

// compare orders the decisions on one job in the same way on all nodes.
func (p ClusterPause) compare(q ClusterPause) int {
	return cmp.Or(cmp.Compare(p.Revision, q.Revision), p.Since.Compare(q.Since), p.Until.Compare(q.Until),
		cmp.Compare(p.By+"\x00"+p.Note, q.By+"\x00"+q.Note))
}

// decide keeps the newest decision on a pause.
func (o *others) decide(p ClusterPause) {
	o.pauses[p.key()] = p
	if !p.Pattern {
		return
	}
	o.patterns = slices.DeleteFunc(o.patterns, func(q Pause) bool { return q.Job == p.Job })
	if !p.Over {
		o.patterns = append(o.patterns, p.Pause)
	}
}

// PauseEverywhere pauses a job on all nodes, or ends its pauses on all nodes, and returns the decision,
// to be sent to them.
func (m *Memory) PauseEverywhere(pause Pause, over bool) (ClusterPause, error) {
	pause.Everywhere = true
	var p ClusterPause
	err := m.change(func() {
		p = ClusterPause{Pause: pause, Revision: m.others.pauses[pause.key()].Revision + 1, Over: over}
		m.applyPause(p)
	})
	return p, err
}

// MergePauses takes in decisions of other nodes and returns those that are in effect now and
// were not before.
func (m *Memory) MergePauses(pauses []ClusterPause) (news []ClusterPause) {
	_ = m.change(func() {
		for _, p := range pauses {
			if known, ok := m.others.pauses[p.key()]; !ok || p.compare(known) > 0 {
				m.applyPause(p)
				news = append(news, p)
			}
		}
	})
	return news
}

func (m *Memory) applyPause(p ClusterPause) {
	m.others.decide(p)
	m.journal.shared("p"+p.key(), &p)
	if _, here := m.pauses[p.Job]; here && p.Over && !p.Pattern {
		delete(m.pauses, p.Job)
		m.journal.paused(p.Job, nil)
	}
}

// ClusterPauses returns the newest decision on each job that was ever paused on all nodes.
func (m *Memory) ClusterPauses() []ClusterPause {
	m.mu.RLock()
	defer m.mu.RUnlock()
	all := make([]ClusterPause, 0, len(m.others.pauses))
	for _, p := range m.others.pauses {
		all = append(all, p)
	}
	slices.SortFunc(all, func(a, b ClusterPause) int { return strings.Compare(a.key(), b.key()) })
	return all
}
