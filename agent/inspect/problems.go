package inspect

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// Problems returns the current problems of all jobs and nodes. It reads the status of each job, and may wait for
// another node for a second.
func (in *Inspector) Problems(ctx context.Context) health.List {
	s := in.clusterSnapshot(ctx)
	return s.problems(listOf(s.evaluateAll()))
}

// PolledProblems is Problems for callers that ask all the time. It judges only the jobs whose verdict may have changed.
func (in *Inspector) PolledProblems(ctx context.Context) health.List {
	s := in.clusterSnapshot(ctx)
	return s.problems(s.cachedJobProblems())
}

func (s *snapshot) problems(jobs *health.List) health.List {
	list := s.troubles()
	list.SetJobs(jobs)
	s.addRemovedHosts(&list)
	s.addFailuresOfRemovedJobs(&list)
	s.addUnknown(&list)
	s.Silences().Mark(list.Problems)
	return list
}

// Troubles returns the problems of the cluster and its nodes, without judging any job.
func (in *Inspector) Troubles(ctx context.Context) health.List {
	list := in.clusterSnapshot(ctx).troubles()
	in.Silences().Mark(list.Problems)
	return list
}

// addUnknown marks the checks as unknown for which this node cannot collect the input at present.
func (s *snapshot) addUnknown(list *health.List) {
	if s.justStarted() {
		list.AddChecks(health.UnknownCheck(api.ConditionOverdue), health.UnknownCheck(api.ConditionLongRunning))
		list.AddChecks(health.UnknownCheck(api.ConditionBlocked))
		list.AddChecks(health.UnknownCheck(api.KindTrouble, api.CodeMemberMissing))
		list.AddChecks(health.UnknownCheck(api.KindTrouble, health.CodeSecondCluster))
	}
	if time.Since(s.started) < health.StableAfter {
		list.AddChecks(health.UnknownCheck(api.KindTrouble, api.CodeUnstableNetwork))
	}
	if !s.knowsMembers() {
		list.AddChecks(health.UnknownCheck(api.ConditionStopped))
	}
	if s.view == nil || s.view.Lease() == nil {
		return
	}
	for _, node := range s.view.State().Drained { // while it is stopped it is no member, but it is expected back
		isMember := slices.ContainsFunc(s.hosts, func(h health.Host) bool { return h.Name == node })
		if isMember || scheduler.Removed(s.view, node) {
			continue
		}
		for _, job := range s.local.Config().Jobs {
			list.AddChecks(health.UnknownOnHost(job.Name, node)...)
		}
		for _, known := range s.cfg.History.HostJobs() {
			list.AddChecks(health.UnknownOnHost(known.Job, node)...)
		}
	}
}

// troubles returns the problems of the cluster and of its nodes.
func (s *snapshot) troubles() health.List {
	list := s.local.Cluster.Problems()
	if m := s.membership(); m.MajorityLost() {
		list.ExplainLostMajority(m, s.leaderJobs())
	}
	list.SetHosts(s.hosts)
	s.addMissingHosts(&list)
	s.hosts[0].Report.Troubles = s.ownTroubles()
	for _, host := range s.hosts {
		for _, p := range host.Report.Troubles {
			p.Node = host.Name
			p.Past = p.IsEvent()
			p.SelfReported = !health.IsWarning(p.Code) // A warning does not change the exit code of status.
			if host.Down {
				list.AddChecks(health.UnknownCheck(p.Key))
			} else {
				list.Add(p)
			}
		}
	}
	if s.view != nil {
		cluster := APICluster(s.view, nil)
		s.local.MarkAway(cluster.Peers)
		AddRoster(&cluster, s.local.Members.Status())
		if !s.view.WrongClock() { // Otherwise this node would blame the clocks of the others.
			list.Add(health.MemberTroubles(&cluster)...)
		}
		list.Add(health.WorkerTroubles(&cluster)...)
		s.addAlertsDiffer(&list)
		list.Add(health.FailingHostTroubles(s.jobsOfFailingHosts())...)
	}
	list.Add(s.endingDateFiles(false)...)
	list.Add(s.expiringTokens()...)
	return list
}

// jobsOfFailingHosts returns, for each host, the jobs that succeed only because their retries leave that host.
func (s *snapshot) jobsOfFailingHosts() map[string][]string {
	jobs := make(map[string][]string)
	for _, job := range s.local.Config().Jobs {
		if !job.RetriesElsewhere() || job.SwitchedOff() {
			continue
		}
		runs := s.cfg.History.ClusterRunRefs(job.Name, history.DefaultLimits().RunsPerJob)
		if !slices.ContainsFunc(runs, func(run *history.Run) bool { return run.Attempt > 1 }) {
			continue
		}
		for _, host := range health.FailingHosts(runs, job.Decide(s.elect, s.view).Owner) {
			isSelected := slices.ContainsFunc(s.placesOf(job, ""), func(p health.Place) bool { return p.Name == host })
			if isSelected && !s.view.Drained(host) {
				jobs[host] = append(jobs[host], job.Name)
			}
		}
	}
	return jobs
}

func (s *snapshot) addMissingHosts(list *health.List) {
	if !slices.ContainsFunc(s.hosts, func(h health.Host) bool { return h.Down && !h.Away }) {
		return
	}
	jobs := s.jobsOfMissingHosts()
	for _, host := range s.hosts {
		if !host.Down || host.Away {
			continue
		}
		isNeeded := s.view.Lease() == nil || len(jobs[host.Name]) > 0 // a lease needs no majority of the nodes
		if isNeeded || s.wentDownDuringRetriedRun(host.Name) {
			list.Add(health.MissingHost(&host, jobs[host.Name], s.membership()))
		}
	}
	for _, m := range s.local.Members.Status().Members {
		isMissing := func(h health.Host) bool { return h.Down && !h.Away }
		if m.Foreign && slices.ContainsFunc(s.otherHosts[m.Name], isMissing) {
			list.Add(health.SecondCluster(m.Name, m.Address))
		}
	}
}

// wentDownDuringRetriedRun reports whether a host's last run of a job with retry.interrupted has no result. No problem
// of the job mentions the host if the retry succeeds.
func (s *snapshot) wentDownDuringRetriedRun(host string) bool {
	records := s.cfg.History.Host(host)
	return slices.ContainsFunc(s.local.Config().Jobs, func(job *jobspec.Job) bool {
		if !job.Retry.Interrupted {
			return false
		}
		last := records.ClusterRuns(job.Name, 1)
		return len(records.Running(job.Name)) > 0 || len(last) > 0 && last[0].WasInterrupted()
	})
}

// removalListed is how long an automatic removal waits for a sender of onProblem. The history knows the jobs of a
// removed host for that long.
const removalListed = hostjobs.KeptAfterRemoval

// addRemovedHosts adds the workers with jobs of their own that the voters have recently removed.
func (s *snapshot) addRemovedHosts(list *health.List) {
	removed := make(map[string]api.Instant)
	for _, a := range s.cfg.Actions.Recent(s.now.Add(-removalListed)) {
		if a.Action == api.ActionExpire {
			removed[a.Target] = a.At
		}
	}
	if len(removed) == 0 {
		return
	}

	jobs := make(map[string][]string)
	for _, known := range s.cfg.History.HostJobs() {
		if removed[known.Node].IsZero() {
			continue
		}
		if _, exists := s.OnHost(known.Node, known.Job); exists {
			jobs[known.Node] = append(jobs[known.Node], known.Job)
		}
	}
	for node, names := range jobs {
		list.Add(health.RemovedHost(node, removed[node], names))
	}
}

// jobsOfMissingHosts returns, for each host that is down, the jobs that no other one takes over.
func (s *snapshot) jobsOfMissingHosts() map[string][]string {
	jobs := make(map[string][]string)
	for _, status := range s.definitionsOn("") {
		places := s.placesOf(status.Job, status.Host)
		takenOver := !s.perHost(status.Job) && !health.AllDown(places)
		if takenOver || status.Job.SwitchedOff() || s.local.LeavesToVoters(status.Job) {
			continue
		}
		for _, p := range places {
			if p.Down {
				jobs[p.Name] = append(jobs[p.Name], status.Job.Name)
			}
		}
	}
	for name, hosts := range s.otherHosts {
		if slices.ContainsFunc(hosts, func(h health.Host) bool { return h.Down }) {
			jobs[name] = append(jobs[name], s.activeJobsOf(name)...)
		}
	}
	return jobs
}
