package httpapi

import (
	"context"
	"net/http"
	"slices"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
)

// Problems returns the current problems of all jobs and nodes. It reads the status of each job, and may wait for
// another node for a second.
func (in *Inspector) Problems(ctx context.Context) health.List {
	s := in.clusterSurvey(ctx)
	list := s.troubles()
	s.addJobs(&list)
	s.addRemovedHosts(&list)
	s.holdUnknown(&list)
	return list
}

// holdUnknown keeps the problems undecided whose end this node could not see at present.
func (s *survey) holdUnknown(list *health.List) {
	if s.justStarted() {
		list.Hold(api.ConditionOverdue)
		list.Hold(api.KindTrouble, api.CodeMemberMissing)
	}
	if !s.knowsMembers() {
		list.Hold(api.ConditionStopped)
	}
	if s.view == nil || s.view.Lease() == nil {
		return
	}
	for _, node := range s.view.State().Drained { // while it is stopped it is no member, but it is expected back
		isMember := slices.ContainsFunc(s.hosts, func(h health.Host) bool { return h.Name == node })
		if isMember || scheduler.Removed(s.view, node) {
			continue
		}
		for _, job := range s.local.config().Jobs {
			list.HoldJob(job.Name, node)
		}
		for _, known := range s.history.HostJobs() {
			list.HoldJob(known.Job, node)
		}
	}
}

// addJobs adds the problems of the jobs of all hosts to a list.
func (s *survey) addJobs(list *health.List) {
	for _, status := range slices.Concat(s.ofThisNode(), s.ofOtherHosts()) {
		job := apiJob(status, s.now, s.elect, s.view, s.runs)
		list.AddJob(s.judge(&job, &status))
	}
	for i := range list.Problems {
		if p := &list.Problems[i]; p.RunID != "" {
			p.LastLines = s.lastErrors(p.Job, p.RunID)
		}
	}
}

// troubles returns the problems of the cluster and of its nodes.
func (s *survey) troubles() health.List {
	list := s.local.cluster.Problems()
	s.addMissingHosts(&list)
	s.hosts[0].Report.Troubles = s.ownTroubles()
	for _, host := range s.hosts {
		for _, p := range host.Report.Troubles {
			p.Node = host.Name
			p.SelfReported = true
			if host.Down {
				list.Hold(p.Key)
			} else {
				list.Add(p)
			}
		}
	}
	if s.view != nil {
		cluster := apiCluster(s.view, nil)
		s.local.markAway(cluster.Peers)
		addRoster(&cluster, s.local.members.Status())
		list.Add(health.MemberTroubles(&cluster)...)
		list.Add(health.WorkerTroubles(&cluster)...)
	}
	return list
}

func (s *survey) addMissingHosts(list *health.List) {
	if !slices.ContainsFunc(s.hosts, func(h health.Host) bool { return h.Down && !h.Away }) {
		return
	}
	jobs := s.jobsOfMissingHosts()
	for _, host := range s.hosts {
		isNeeded := s.view.Lease() == nil || len(jobs[host.Name]) > 0 // a lease needs no majority of the nodes
		if host.Down && !host.Away && isNeeded {
			list.Add(health.MissingHost(&host, jobs[host.Name]))
		}
	}
}

// removalListed is how long an automatic removal waits for a sender of onProblem. The history knows the jobs of a
// removed host for that long.
const removalListed = hostjobs.KeptAfterRemoval

// addRemovedHosts adds the workers with jobs of their own that the voters have recently removed.
func (s *survey) addRemovedHosts(list *health.List) {
	removed := make(map[string]api.Instant)
	for _, a := range s.actions.Recent(s.now.Add(-removalListed)) {
		if a.Action == api.ActionExpire {
			removed[a.Target] = a.At
		}
	}
	if len(removed) == 0 {
		return
	}

	jobs := make(map[string][]string)
	for _, known := range s.history.HostJobs() {
		if removed[known.Node].IsZero() {
			continue
		}
		if _, exists := s.onHost(known.Node, known.Job); exists {
			jobs[known.Node] = append(jobs[known.Node], known.Job)
		}
	}
	for node, names := range jobs {
		list.Add(health.RemovedHost(node, removed[node], names))
	}
}

// jobsOfMissingHosts returns, for each host that is down, the jobs that no other one takes over.
func (s *survey) jobsOfMissingHosts() map[string][]string {
	jobs := make(map[string][]string)
	for _, status := range s.allJobs() {
		places := s.placesOf(status.Job, status.Host)
		takenOver := !s.perHost(status.Job) && !health.AllDown(places)
		if takenOver || switchedOff(status.Job) || s.local.leavesToVoters(status.Job) {
			continue
		}
		for _, p := range places {
			if p.Down {
				jobs[p.Name] = append(jobs[p.Name], status.Job.Name)
			}
		}
	}
	return jobs
}

// problems serves the current problems, or those of the kinds in the parameter kind.
func (h *jobRoutes) problems(w response, r *http.Request) error {
	params := paramsOf(r)
	kinds := params.list("kind", api.KindTrouble, api.ConditionStopped, api.ConditionFailing, api.ConditionMissed, api.ConditionOverdue)
	if params.err != nil {
		return params.err
	}
	return h.answers.json(w, r, func() any {
		s := h.inspector.clusterSurvey(r.Context())
		list := s.troubles()
		if !slices.Equal(kinds, []string{api.KindTrouble}) {
			s.addJobs(&list)
		}
		shown := []api.OpenProblem{}
		for _, p := range list.Problems {
			selected := len(kinds) == 0 || slices.Contains(kinds, p.Kind)
			if selected && !p.Past && (p.Job == "" || tokenOf(r).sees(p.Job)) {
				shown = append(shown, visibleProblem(r, p.OpenProblem))
			}
		}
		return shown
	})
}

// visibleProblem removes from a problem what the token of a request may not see.
func visibleProblem(r *http.Request, p api.OpenProblem) api.OpenProblem {
	p.Jobs = visibleNames(r, p.Jobs)
	mayQuoteAnything := p.Kind == api.KindTrouble && p.Code != api.CodeMemberMissing
	if mayQuoteAnything && tokenOf(r).jobs != "" {
		p.Key = health.Key(p.Kind, p.Code, p.Node)
		p.Cause = hiddenTrouble
		p.Repair = ""
	}
	return p
}
