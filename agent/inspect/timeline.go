package inspect

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// evaluateJob collects the timeline of a job on all its hosts, and returns the verdict. It also completes the job's entry.
func (s *snapshot) evaluateJob(entry *api.Job, status *scheduler.JobStatus) health.Verdict {
	t := health.Timeline{Entry: entry, Status: status}
	if follows := s.addPlacement(&t); follows {
		t.Firings = s.firings(status)
	}
	if s.view != nil && s.view.Lease() != nil {
		t.Grants = status.Grants
	}
	isOwn := s.runs.alone || s.runs.HostOf(*status) == s.runs.Node
	s.addRecords(&t, s.runs.Of(*status), isOwn)
	if status.Job.Poll != nil {
		t.Polls = s.runs.Shown(*status).Polls(status.Job.Name)
	}
	verdict := s.evaluate(t)
	verdict.GroupByError(s.cfg.History.ErrorLines)
	s.completeEntry(&t, verdict.Results())
	return verdict
}

// evaluate calls health.Evaluate, and collects whatever the rules ask for.
func (s *snapshot) evaluate(t health.Timeline) health.Verdict {
	job, settings := t.Status.Job, &s.local.Config().Health
	policy := health.Policy{
		Definition: health.DefinitionOf(job), Splay: t.Status.Delay, Chained: t.Status.Chained, PerHost: s.perHost(job),
		MinGrace: settings.MinGrace, Exempt: t.Status.ExemptOnHost || jobset.MatchAny(settings.Except, job.Name),
		IsConfiguredEntry: job.EntryID != "", FirstName: t.Status.FirstName,
	}
	t.Clock = s.clock.Corrections(t.Timestamps)
	t.Dismissals = func(node string) history.Dismissals { return s.Dismissals(t.Status, node) }
	for {
		switch verdict := health.Evaluate(policy, t, s.now); verdict.Needs {
		case health.NeedsDetails:
			t.Details = s.details(&t)
		case health.NeedsLongestSuccess:
			t.Details.LongestSuccess = new(s.longestSuccess(job))
		default:
			return verdict
		}
	}
}

// addRecords adds the runs and the missed firings. isOwn says that all of them are about this host.
func (s *snapshot) addRecords(t *health.Timeline, records Runs, isOwn bool) {
	job := t.Status.Job
	t.NameHasRuns = job.EntryID != "" && len(records.Recent(job.Name, 1)) > 0
	records.History = withPredecessors(records.History, t.Status)
	t.Runs = records.Recent(job.Name, math.MaxInt)
	t.Misses = records.ClusterMissed(job.Name, ShownMissed)
	if !s.perHost(job) {
		s.addLedgers(t, nil)
		return
	}
	nodes := nodesWithProblems(t)
	if isOwn && len(nodes) > 0 {
		t.OwnRuns = withPredecessors(s.cfg.History, t.Status).RecentRunRefs(job.Name, math.MaxInt)
	}
	for _, node := range nodes {
		if records.leftOut(s.view, node, job) {
			t.Left = append(t.Left, node)
		}
	}
	s.addLedgers(t, s.hostsWithLedgers(t, nodes))
}

// hostsWithLedgers returns this node and those of some nodes that still run a job. The ledger of this node includes the records
// with its earlier names.
func (s *snapshot) hostsWithLedgers(t *health.Timeline, nodes []string) []string {
	self := s.runs.Node
	isEarlierName := func(node string) bool {
		own := s.cfg.History.Host(self)
		return slices.ContainsFunc(own.ClusterRunRefs(t.Status.Job.Name, math.MaxInt), func(run *history.Run) bool { return run.Node == node }) ||
			slices.ContainsFunc(own.ClusterMissed(t.Status.Job.Name, math.MaxInt), func(m history.Missed) bool { return m.Node == node })
	}
	hosts := slices.DeleteFunc(nodes, func(node string) bool {
		return node == self || slices.Contains(t.Left, node) || !slices.Contains(t.Placement.PlaceNames(), node) && isEarlierName(node)
	})
	if !t.Status.Job.Excluded && !slices.Contains(t.Left, self) {
		hosts = append(hosts, self)
	}
	return hosts
}

// nodesWithProblems returns the nodes that have a missed firing, a blocked step or an unsuccessful run in a timeline.
func nodesWithProblems(t *health.Timeline) (nodes []string) {
	for _, run := range t.Runs {
		if run.Outcome != history.Success {
			nodes = append(nodes, run.Node)
		}
	}
	for i := range t.Misses {
		nodes = append(nodes, t.Misses[i].Node)
	}
	for _, p := range t.Placement.Places { // A blocked step has only the record of a skip, which a timeline lacks.
		if p.Missed != nil && p.Missed.Code == outcome.CodeUpstream {
			nodes = append(nodes, p.Name)
		}
	}
	return sortedSet(nodes)
}

// followedRecords returns the records of the firings that this node follows, and their node filter; see
// history.PassesNodeFilter.
func (s *snapshot) followedRecords(job *jobspec.Job) (records History, nodeFilter string) {
	if s.perHost(job) {
		return s.cfg.History.Host(s.runs.Node), s.runs.Node
	}
	return s.cfg.History, ""
}

// endedRuns returns all ended runs of a job that pass a node filter, oldest first.
func endedRuns(records History, job, nodeFilter string) []*history.Run {
	if nodeFilter != "" {
		return records.RecentRunRefs(job, math.MaxInt)
	}
	return records.ClusterRunRefs(job, math.MaxInt)
}

// firings returns nil if a reload has just removed the job.
func (s *snapshot) firings(status *scheduler.JobStatus) *health.Firings {
	job := status.Job
	progress := s.cfg.Dispatcher.Progress(job.Name)
	if progress == nil {
		return nil
	}
	records, nodeFilter := s.followedRecords(job)
	f := &health.Firings{Progress: progress, AgentStarted: s.startedAt, JobsLoaded: s.cfg.Loaded().LoadedAt, JustStarted: s.justStarted()}
	f.Lateness = health.LatenessOf(job)
	f.Running = withPredecessors(records, status).Running(job.Name) // These are read first, so that a run that ends now is in one of the lists.
	f.Ended = endedRuns(withPredecessors(s.cfg.History, status), job.Name, nodeFilter)
	s.markForeignTimes(f.Ended)
	if job.HasCondition() {
		f.Skipped = slices.DeleteFunc(records.Polls(job.Name), (*history.Run).IsPoll)
	}
	if round := progress.OldestReady; !round.IsZero() {
		f.Upstream = lists.Map(job.After, func(before string) health.Upstream { return s.upstream(before, nodeFilter, round) })
	}
	return f
}

// markForeignTimes tells the clock which of the runs since the last success were timed by other machines.
func (s *snapshot) markForeignTimes(runs []*history.Run) {
	for _, run := range slices.Backward(runs) {
		if s.view != nil && run.Node != s.runs.Node {
			s.clock.MarkForeign(run.FinishedAt)
		}
		if run.Outcome == history.Success && !run.IsBackfill() && run.FinishedAt.Before(s.now) {
			return
		}
	}
}

func (s *snapshot) upstream(job, nodeFilter string, round time.Time) health.Upstream {
	for _, run := range slices.Backward(endedRuns(s.cfg.History, job, nodeFilter)) {
		if run.Firing.Equal(round) {
			return health.Upstream{EndedAt: run.FinishedAt}
		}
	}
	return health.Upstream{Running: len(s.cfg.History.Running(job)) > 0 && s.cfg.History.Ran(job, round, nodeFilter)}
}

func (s *snapshot) details(t *health.Timeline) *health.Details {
	job, all := t.Status.Job, s.cfg.History
	records, nodeFilter := s.followedRecords(job)
	records = withPredecessors(records, t.Status)
	runner := cmp.Or(nodeFilter, job.Decide(s.elect, s.view).Owner)
	details := &health.Details{
		Pauses:    append(all.Pauses.PeriodsWith(job.Name, job.Labels), all.NodePausePeriods(job.Name, runner, s.runs.Node)...),
		Skips:     outcome.ReadSkips(nodeFilter, records.Annotations(scheduler.SkipKind, job.Name)),
		Misses:    records.ClusterMissed(job.Name, ShownMissed),
		Drains:    s.drains(),
		SlotsBusy: s.slotsBusy(job, runner),
	}
	details.SkipsOfAllHosts = details.Skips
	if host := s.runs.HostOf(*t.Status); !s.runs.alone && host != nodeFilter {
		details.SkipsOfAllHosts = outcome.ReadSkips(host, s.runs.Of(*t.Status).Annotations(scheduler.SkipKind, job.Name))
	}
	return details
}

// findDrains returns the drains of all nodes that have any.
func (s *snapshot) findDrains() map[string]health.Drains {
	if s.view == nil {
		return nil
	}
	recorded, drains := s.cfg.Actions.Drains(), make(map[string]health.Drains)
	for _, node := range slices.AppendSeq(slices.Clone(s.view.State().Drained), maps.Keys(recorded)) {
		drains[node] = health.Drains{Ended: recorded.Periods(node), Active: s.view.Drained(node), Since: recorded.Since(node)}
	}
	return drains
}

// longestSuccess reads the longest successful run of a job from the archive.
func (s *snapshot) longestSuccess(job *jobspec.Job) time.Duration {
	_, nodeFilter := s.followedRecords(job)
	if s.runs.alone { // The runs may have earlier names of this host.
		nodeFilter = ""
	}
	return s.runTimes.longest(job.Name, nodeFilter, s.now)
}

// completeEntry sets the fields of the job's entry that cluster scope adds.
func (s *snapshot) completeEntry(t *health.Timeline, results *health.Results) {
	entry := t.Entry
	entry.HostAway = t.Status.Host != "" && health.AllDown(t.Placement.Places)
	entry.Missed = results.PendingMiss()
	failures := slices.DeleteFunc(slices.Clone(results.Failures), func(f health.Failure) bool { return f.Outcome != api.OutcomeFailure })
	if len(failures) > 0 {
		first, last := s.cfg.History.ErrorLines(entry.Name, failures[0].Node, failures[0].ID)
		entry.LastError = health.ErrorLineOf(failures[0].ErrorLine, first, last)
	}
	if s.perHost(t.Status.Job) {
		entry.RanOn = nodesOf(t.Runs[max(0, len(t.Runs)-ShownRuns):])
		entry.FailingOn = sortedSet(lists.Map(failures, func(f health.Failure) string { return f.Node }))
	}
}

// nodesOf returns the sorted names of the nodes of some runs.
func nodesOf(runs []*history.Run) (nodes []string) {
	for i, run := range runs {
		if i == 0 || run.Node != runs[i-1].Node {
			nodes = append(nodes, run.Node)
		}
	}
	return sortedSet(nodes)
}

func sortedSet(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}
