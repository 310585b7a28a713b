package gossip

import (
	"maps"
	"time"

	"github.com/yacron2/yacron2/election"
)

// FleetNode holds the job summaries of one node.
type FleetNode struct {
	NodeName string // "" if never reached
	Host     string // as configured; "" for this node
	Self     bool
	Status   election.Status
	AsOf     time.Time             // when Jobs was received; zero if never
	Jobs     map[string]JobSummary // nil: not reported
	// Truncated: the node has more jobs than it reported.
	Truncated bool
}

// Fleet returns this node, then every peer in configured order with its latest summaries. Countdowns are
// reduced by their age. Each process appears once.
func (m *Manager) Fleet() []FleetNode {
	now := time.Now()
	v := m.View()
	own, truncated := m.ownSummaries()
	nodes := []FleetNode{{NodeName: v.NodeName(), Self: true, Status: election.StatusSelf, AsOf: now, Jobs: own, Truncated: truncated}}
	seen := map[string]bool{v.InstanceID(): true}
	for i, p := range v.Peers() {
		if p.Status == election.StatusSelf || (p.InstanceID != "" && seen[p.InstanceID]) {
			continue
		}
		seen[p.InstanceID] = true
		s := m.table.snapshot(i)
		nodes = append(nodes, FleetNode{
			NodeName: p.NodeName, Host: p.Host, Status: p.Status, AsOf: s.at,
			Jobs: aged(s.jobs, now.Sub(s.at)), Truncated: s.truncated,
		})
	}
	return nodes
}

// aged returns jobs with their countdowns lowered by age, not below zero.
func aged(jobs map[string]JobSummary, age time.Duration) map[string]JobSummary {
	jobs = maps.Clone(jobs)
	for name, j := range jobs {
		if j.ScheduledIn != nil {
			j.ScheduledIn = new(max(*j.ScheduledIn-age.Seconds(), 0))
			jobs[name] = j
		}
	}
	return jobs
}

// ownSummaries returns this node's own jobs within the caps, or nil if there are none to send.
func (m *Manager) ownSummaries() (map[string]JobSummary, bool) {
	if m.cfg.Summaries == nil || !m.enter() {
		return nil, false
	}
	defer m.leave()
	return capSummaries(m.cfg.Summaries())
}
