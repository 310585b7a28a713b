package judge

import (
	"slices"
	"time"
)

// RoleChange is a promotion or a demotion. It took effect between From and To.
type RoleChange struct {
	Node     string
	Worker   bool // its new role
	From, To time.Time
}

// IsConfined reports whether a node is a confined worker.
func (s Setup) IsConfined(node string) bool { return slices.Contains(s.Confined, node) }

// Trusted returns those of some nodes that are not confined.
func (s Setup) Trusted(nodes []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), s.IsConfined)
}

// inRole returns the nodes that certainly were workers, or voters, during a whole period.
func (e *Evidence) inRole(worker bool, from, to time.Time) []string {
	return filter(e.Setup.Nodes, func(node string) bool {
		is := slices.Contains(e.Setup.Workers, node) || e.Setup.IsConfined(node)
		for _, c := range e.Roles {
			switch {
			case c.Node != node, c.From.After(to):
			case c.To.Before(from):
				is = c.Worker
			default:
				return false
			}
		}
		return is == worker
	})
}

func (e *Evidence) voters(from, to time.Time) []string  { return e.inRole(false, from, to) }
func (e *Evidence) workers(from, to time.Time) []string { return e.inRole(true, from, to) }

// runners returns the nodes that certainly could get a Leader or PreferLeader job during a period.
func (e *Evidence) runners(j Job, from, to time.Time) []string {
	if j.Nodes != nil {
		return j.Nodes
	}
	return e.voters(from, to)
}

// strayedToWorker reports whether a worker ran a job that does not name it. A node that was halted may still start what
// it was granted as a voter.
func (e *Evidence) strayedToWorker(j Job, r Run) bool {
	return j.Policy != EveryNode && j.Nodes == nil && slices.Contains(e.workers(r.Start.Add(-j.Deadline), r.Start), r.Node)
}
