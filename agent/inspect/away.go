package inspect

import (
	"encoding/json"
	"errors"
	"slices"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// The failed and missed firings of a host remain problems while the host is away, until it returns, is removed, or is forgotten
// by a lease backend. Any other node can dismiss them meanwhile.

// awayHosts returns the nodes of a lease backend that have stopped cleanly, and whose last report has such a problem.
func (s *snapshot) awayHosts() (hosts []health.Host) {
	if s.view == nil || s.view.Lease() == nil {
		return nil
	}
	for _, node := range s.view.Lease().Stopped {
		if report, _ := hostjobs.ReportOf(s.cfg.History.Host(node.NodeName)); report.HasResults() {
			hosts = append(hosts, health.Host{Name: node.NodeName, Tags: node.Tags, Down: true, Away: true})
		}
	}
	return hosts
}

// memberTest is Local.memberTest, but also accepts the awayHosts.
func (s *snapshot) memberTest() func(node string) bool {
	isMember, away := s.local.memberTest(), s.awayHosts()
	return func(node string) bool {
		return isMember(node) || slices.ContainsFunc(away, func(h health.Host) bool { return h.Name == node })
	}
}

// isAway reports whether a different host is known not to answer. The snapshot must have its hosts.
func (s *snapshot) isAway(host string) bool {
	return slices.ContainsFunc(s.otherHosts[host], func(h health.Host) bool { return h.Down })
}

// ErrNotCovered refuses a dismissal for a chain with jobs that the token may not see.
var ErrNotCovered = errors.New("this token does not cover the whole chain")

// DismissWhileAway stores a dismissal for the firings of a job's chain on a host, if that host decides its own firings and is
// away. It reports whether that is so.
func (in *Inspector) DismissWhileAway(job *scheduler.JobStatus, host string, d history.Dismissal, sees func(job string) bool) (bool, error) {
	s := in.snapshot()
	s.setHosts(s.findHosts())
	if !s.perHost(job.Job) || !s.isAway(host) || in.local.Confined() {
		return false, nil
	}
	members := s.membersOf(job)
	if slices.ContainsFunc(members, func(member *scheduler.JobStatus) bool { return !sees(member.Job.Name) }) {
		return true, ErrNotCovered
	}
	d.Host = host
	data, err := json.Marshal(d)
	for _, member := range members {
		note := history.Annotation{Kind: history.AwayDismissalKind, Job: member.Job.Name, Node: s.runs.Node, At: s.now, Data: data}
		err = errors.Join(err, in.cfg.History.AddAnnotation(note))
	}
	in.cfg.History.Replica.AwaitStored()
	return true, err
}
