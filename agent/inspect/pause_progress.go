package inspect

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// This file finds out whether the jobs of a pause are idle on all nodes. Records and copies of states can be late, so only
// the answer of a node proves that the jobs are idle there. The records and states decide only whose answer is needed.

var (
	errMembersUnknown = errors.New("it does not know the other members")
	errNotMember      = errors.New("it is not a member, but a run is still recorded as in progress there")
	errSameName       = errors.New("several processes have its name")
	errOtherJobs      = errors.New("its jobs differ from those of the connected node")
	errNoAnswer       = errors.New("it does not answer")
	errNotReported    = errors.New("it has not reported that the jobs are idle")
)

// PauseProgress asks the nodes about a pause on all nodes. job and isPattern are as in history.Pause. It returns false if
// no such pause is in force.
func (in *Inspector) PauseProgress(ctx context.Context, job string, isPattern bool) (api.PauseProgress, bool) {
	pause, ok := in.pauseInForce(job, isPattern)
	if !ok {
		return api.PauseProgress{}, false
	}
	survey := in.newPauseSurvey(pause)
	nodes := survey.nodes()
	activities, errs := make([]scheduler.PauseActivity, len(nodes)), make([]error, len(nodes))
	lists.Parallel(nodes, func(i int, node string) { activities[i], errs[i] = survey.ask(ctx, node) })

	progress := api.PauseProgress{Until: api.At(pause.Until)}
	for i, node := range nodes {
		switch activity := activities[i]; {
		case errs[i] != nil && survey.needs(node):
			progress.Unconfirmed = append(progress.Unconfirmed, api.UnconfirmedNode{Node: node, Reason: errs[i].Error()})
		case len(activity.Unpaused) > 0:
			progress.Unconfirmed = append(progress.Unconfirmed, api.UnconfirmedNode{Node: node, Reason: activity.Unpaused[0] + " is not paused there"})
		}
		for _, name := range activities[i].Running {
			progress.Running = append(progress.Running, api.JobOnNode{Job: name, Node: node})
		}
	}
	progress.Idle = len(progress.Running)+len(progress.Unconfirmed) == 0
	_, ok = in.pauseInForce(job, isPattern) // It may have ended meanwhile.
	return progress, ok
}

func (in *Inspector) pauseInForce(job string, isPattern bool) (history.Pause, bool) {
	for _, p := range in.cfg.History.Pauses.InForce() {
		if p.Job == job && p.Pattern == isPattern {
			return p, true
		}
	}
	return history.Pause{}, false
}

// pauseSurvey holds what this node knows about the nodes that a pause concerns. Its maps are by node.
type pauseSurvey struct {
	*snapshot
	pause   history.Pause
	mayRun  map[string]bool     // The node may start one of the jobs, or may still have a process of one.
	shares  map[string]bool     // The node may start one of the jobs that this node has too.
	running map[string][]string // The records or the states show these jobs as running.
}

func (in *Inspector) newPauseSurvey(pause history.Pause) *pauseSurvey {
	s := &pauseSurvey{snapshot: in.snapshot(), pause: pause, mayRun: map[string]bool{}, shares: map[string]bool{}, running: map[string][]string{}}
	s.setHosts(s.findHosts())
	target := jobset.TargetOf(pause.Job)
	covers := func(name string, labels map[string]string) bool {
		return pause.Pattern && target.Matches(name, labels) || !pause.Pattern && name == pause.Job
	}
	mayCover := func(name string) bool { return covers(name, target.Labels) }
	for _, job := range slices.Concat(in.cfg.Dispatcher.Jobs(), in.SomeOfOtherHosts(func(_, name string) bool { return mayCover(name) })) {
		if covers(job.Job.Name, job.Job.Labels) {
			s.addJob(&job)
		}
	}
	for _, run := range in.RemovedRuns() {
		if mayCover(run.Job) { // The labels of a removed job are not known.
			s.mayRun[run.Node] = true
		}
	}
	return s
}

func (s *pauseSurvey) addJob(job *scheduler.JobStatus) {
	for _, place := range s.placesOf(job.Job, job.Host) {
		s.mayRun[place.Name] = true
		s.shares[place.Name] = s.shares[place.Name] || !job.Job.Local
	}
	for _, grant := range job.Grants {
		node := cmp.Or(grant.Node, "unknown")
		s.running[node] = append(s.running[node], job.Job.Name)
	}
	s.cfg.History.VisitRuns(job.Job.Name, job.Host, func(run *history.Run) {
		switch {
		case run.Outcome == "":
			s.running[run.Node] = append(s.running[run.Node], job.Job.Name)
		case run.Outcome == history.Lost && !run.SeenToEnd && s.otherHosts[run.Node] != nil: // The job's nodes may have changed since.
			s.mayRun[run.Node] = true
		}
	})
}

// needs reports whether the jobs count as idle only if a node says so.
func (s *pauseSurvey) needs(node string) bool {
	lacksSomeJobs := s.view != nil && s.view.Worker()
	hasUnknownTags := slices.ContainsFunc(s.otherHosts[node], func(h health.Host) bool { return h.TagsUnknown })
	return node == s.runs.Node || s.mayRun[node] || len(s.running[node]) > 0 || hasUnknownTags || lacksSomeJobs
}

// nodes returns the sorted names of the nodes to ask. Any trusted node is worth asking, because it may have jobs that this
// node does not know. A confined worker must not learn of the pauses of other jobs, or delay them.
func (s *pauseSurvey) nodes() []string {
	nodes := slices.Concat(slices.Collect(maps.Keys(s.running)), slices.Collect(maps.Keys(s.mayRun)))
	for _, host := range s.hosts {
		if s.needs(host.Name) || !host.Confined && !host.Down {
			nodes = append(nodes, host.Name)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// ask returns the activity on a node, or the reason why it is not known.
func (s *pauseSurvey) ask(ctx context.Context, node string) (none scheduler.PauseActivity, err error) {
	hosts := s.otherHosts[node]
	switch {
	case node == s.runs.Node:
		if err := s.checkOwnView(); err != nil {
			return none, err
		}
	case s.runs.alone: // The records are from a former name or a former cluster.
		return none, nil
	case len(hosts) == 0:
		return none, errNotMember
	case len(hosts) > 1:
		return none, errSameName
	case hosts[0].Down:
		return none, errNoAnswer
	case s.shares[node] && s.hasOtherJobs(node): // A job can have a different name or different labels there.
		return none, errOtherJobs
	case s.view.Lease() != nil:
		return s.reportedBy(node)
	}
	return s.cfg.Peers.ActivityDuring(ctx, node, s.pause)
}

// checkOwnView returns an error if there may be nodes that this node cannot ask.
func (s *pauseSurvey) checkOwnView() error {
	switch {
	case s.runs.alone:
	case s.view == nil, s.cutOff != "", s.view.Lease() != nil && !s.view.Lease().Fresh:
		return errMembersUnknown
	case slices.ContainsFunc(s.view.Peers(), func(p election.Peer) bool { return p.Status == election.StatusConflict }):
		return errSameName
	}
	return nil
}

func (s *pauseSurvey) hasOtherJobs(node string) bool {
	if lease := s.view.Lease(); lease != nil {
		return slices.Contains(lease.Differing, node) || slices.Contains(lease.Differing, s.runs.Node)
	}
	return slices.ContainsFunc(s.view.PeersNamed(node), func(p *election.Peer) bool {
		return p.Status == election.StatusSyncing || p.Status == election.StatusDrifted
	})
}

// reportedBy is ask for a different node of a lease backend.
func (s *pauseSurvey) reportedBy(node string) (scheduler.PauseActivity, error) {
	activity := scheduler.PauseActivity{Running: lists.Distinct(s.running[node])}
	if !activity.IsIdle() || hostjobs.ReportsIdle(s.cfg.History.Host(node), s.pause) {
		return activity, nil
	}
	return activity, errNotReported
}
