package inspect

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// This file collects the input of package ledger from the state of a chain and from the recent history. ledger_loader.go adds
// older records, ledger_archive.go caches their summary, and ledger_mark.go keeps the marks of the jobs with onMissed: run-all.

// chainSource selects the records of one ledger: those of a chain, either on one host or in the whole cluster.
type chainSource struct {
	members []*scheduler.JobStatus // in the order of their dependencies
	host    string                 // as in api.RepairWork
}

// chainKey identifies a chainSource.
type chainKey struct {
	first hostJob
	host  string
}

func (c chainSource) first() *scheduler.JobStatus { return c.members[0] }

func (c chainSource) key() chainKey {
	return chainKey{hostJob{c.first().Host, c.first().Job.Name}, c.host}
}

// membersOf returns the jobs in the chain of a job.
func (s *snapshot) membersOf(job *scheduler.JobStatus) []*scheduler.JobStatus {
	if !job.Chained {
		return []*scheduler.JobStatus{job}
	}
	id := hostJob{job.Host, job.Job.Name}
	if s.members[id] == nil {
		s.addMembers(id)
	}
	if s.members[id] == nil { // A reload has just changed the chain.
		return []*scheduler.JobStatus{job}
	}
	return s.members[id]
}

// addMembers caches the result of membersOf for all jobs in the chain of a job.
func (s *snapshot) addMembers(job hostJob) {
	if s.chains[job.host] == nil {
		s.chains[job.host] = make(map[string]*jobspec.Chain)
		chained := slices.DeleteFunc(s.definitionsOn(job.host), func(j scheduler.JobStatus) bool { return !j.Chained && j.Job.Chain == "" })
		for _, chain := range jobspec.Chains(lists.Map(chained, func(j scheduler.JobStatus) *jobspec.Job { return j.Job })) {
			for _, member := range chain.Members {
				s.chains[job.host][member.Name] = chain
			}
		}
	}
	var members []*scheduler.JobStatus
	for _, member := range cmp.Or(s.chains[job.host][job.name], new(jobspec.Chain)).Members {
		if status, exists := s.statusOf(hostJob{job.host, member.Name}); exists {
			members = append(members, &status)
		}
	}
	for _, member := range members {
		s.members[hostJob{job.host, member.Job.Name}] = members
	}
}

// sourceOn returns the source of a job's ledger. If each host has its own firings, the source covers one host: the host that
// owns the job, or else node, or else this node.
func (s *snapshot) sourceOn(job *scheduler.JobStatus, node string) chainSource {
	src := chainSource{members: s.membersOf(job)}
	if s.perHost(job.Job) && !s.runs.alone {
		src.host = cmp.Or(job.Host, node, s.runs.Node)
	}
	return src
}

// isOwn reports whether only this node decides the firings of a source.
func (s *snapshot) isOwn(src chainSource) bool {
	return s.perHost(src.first().Job) && cmp.Or(src.host, s.runs.Node) == s.runs.Node
}

// followsState reports whether this node has the state of a chain.
func (s *snapshot) followsState(src chainSource) bool {
	return s.isOwn(src) || src.host == "" && s.view != nil && !s.view.Worker()
}

// newChain returns the present state of a chain, without any records.
func (s *snapshot) newChain(src chainSource, coverage *archive.Coverage) ledger.Chain {
	c := ledger.Chain{Now: s.now, IsOfHost: src.host != "", Mark: s.markOf(src)}
	for _, status := range src.members {
		j := &ledger.Job{Job: status.Job, IsRemote: status.Host != ""}
		if p := s.progressOf(src, j.Name); p != nil {
			j.Progress = &ledger.Progress{Shared: p.Shared, Open: p.Open, Pending: p.Pending}
		}
		if s.followsState(src) || j.IsRemote {
			j.Awaiting = lists.Map(status.Awaiting, func(a scheduler.Awaited) time.Time { return a.At })
		}
		for _, name := range s.namesOf(status) {
			c.CompleteAfter = timing.Later(c.CompleteAfter, coverage.Since(name))
		}
		c.Jobs = append(c.Jobs, j)
	}
	for _, gap := range coverage.Gaps {
		if src.host == "" || gap.Node == "" || gap.Node == src.host {
			c.CompleteAfter = timing.Later(c.CompleteAfter, gap.To)
		}
	}
	return c
}

func (s *snapshot) progressOf(src chainSource, job string) *scheduler.Progress {
	if !s.followsState(src) {
		return nil
	}
	return s.cfg.Dispatcher.Progress(job)
}

// namesOf returns the present and the former names of a job.
func (s *snapshot) namesOf(job *scheduler.JobStatus) []string {
	return lists.Distinct(slices.Concat(job.AllNames(job.Job.Name), s.cfg.History.Names().Former(job.Job.Name)))
}

// historyOf returns the recent records of a job in a source.
func (s *snapshot) historyOf(src chainSource, job *scheduler.JobStatus) History {
	if src.host == "" {
		return withPredecessors(s.cfg.History, job)
	}
	return withPredecessors(s.cfg.History.Host(src.host), job)
}

// hasOnlySuccesses reports whether the recent records of a chain show nothing that its ledger would list.
func (s *snapshot) hasOnlySuccesses(src chainSource) bool {
	isUnusual := func(run *history.Run) bool {
		return run.Outcome != history.Success || run.IsForPastFiring(len(src.members) > 1)
	}
	return !slices.ContainsFunc(src.members, func(job *scheduler.JobStatus) bool {
		records, name := s.historyOf(src, job), job.Job.Name
		return slices.ContainsFunc(records.ClusterRunRefs(name, math.MaxInt), isUnusual) || len(records.ClusterMissed(name, 1)) > 0 ||
			hasUndoneSkips(job.Job) && len(records.Annotations(scheduler.SkipKind, name)) > 0
	})
}

// hasUndoneSkips reports whether a skip of a job can be a problem.
func hasUndoneSkips(job *jobspec.Job) bool {
	return job.IsStep() || job.OnlyIfLastSucceeded && job.OnMissed == jobspec.MissedRunAll
}

// horizonOf returns the horizon of a chain, which is the time after which the recent history contains all of its records. It
// is zero if no record has been evicted or lost.
func (s *snapshot) horizonOf(src chainSource) (horizon time.Time) {
	horizon = s.lostUntil(src)
	kept := max(1, s.assuredPerJob()-1) // The history also keeps the newest success.
	for _, job := range src.members {
		records, name := s.historyOf(src, job), job.Job.Name
		if !job.Job.Local && !s.isOwn(src) { // All hosts share the job's limit on records.
			records = withPredecessors(s.cfg.History, job)
		}
		if runs := records.ClusterRunRefs(name, kept+1); len(runs) > kept {
			horizon = timing.Later(horizon, runs[1].FinishedAt)
		}
		if misses := records.ClusterMissed(name, kept+1); len(misses) > kept {
			horizon = timing.Later(horizon, history.Record{Missed: &misses[1]}.Time())
		}
		if skips := records.Annotations(scheduler.SkipKind, name); len(skips) > kept && hasUndoneSkips(job.Job) {
			horizon = timing.Later(horizon, skips[len(skips)-kept].At)
		}
	}
	return timing.Earlier(horizon, s.now)
}

// lostUntil returns the time up to which this node may have lost its own records of a chain, or the zero time. The other
// nodes of a cluster return such records, but only to the archive.
func (s *snapshot) lostUntil(src chainSource) time.Time {
	if s.runs.alone || !s.isOwn(src) {
		return time.Time{}
	}
	return s.cfg.History.LocalKV.Fence()
}

// recentChain returns a chain with its recent records.
func (s *snapshot) recentChain(src chainSource, horizon time.Time) *ledger.Chain {
	c := s.newChain(src, s.coverage()) // The state is read first, so that a run that ends now is in the state or in the records.
	s.addRecent(src, &c, horizon)
	return &c
}

// addRecent adds the recent records to a chain. It omits the polls and skips from before the horizon, and some of the misses.
// The later records that have settled them may have been evicted, so they would wrongly appear to be undone.
func (s *snapshot) addRecent(src chainSource, c *ledger.Chain, horizon time.Time) {
	for i, status := range src.members {
		j, records := c.Jobs[i], s.historyOf(src, status)
		running := records.Running(j.Name)
		j.Runs = records.ClusterRunRefs(j.Name, math.MaxInt)
		for k := range running {
			j.Runs = append(j.Runs, &running[k])
		}
		j.Runs = append(j.Runs, slices.DeleteFunc(records.Polls(j.Name), func(poll *history.Run) bool { return poll.FinishedAt.Before(horizon) })...)

		misses, keepsNewestSuccess := records.ClusterMissed(j.Name, math.MaxInt), j.Local || src.host == "" || s.isOwn(src)
		for k := range misses {
			if keepsNewestSuccess || !misses[k].At.Before(horizon) {
				j.Misses = append(j.Misses, &misses[k])
			}
		}
		for _, skip := range records.Annotations(scheduler.SkipKind, j.Name) {
			belongs := s.runs.alone || history.PassesNodeFilter(src.host, skip.Node, skip.HostJob) // A single agent's host may be renamed.
			if belongs && !skip.At.Before(horizon) {
				j.Add(history.Record{Annotation: &skip})
			}
		}
		j.Dismissals = s.Dismissals(status, src.host)
	}
}

// chainLedger is the ledger of the firings that can matter now.
type chainLedger struct {
	*ledger.Ledger
	// completeFrom is the time from which the ledger has all records. Of the earlier firings that a success has overtaken,
	// only those that are still a problem can be trusted.
	completeFrom time.Time
	isPartial    bool // The ledger needs records from before completeFrom, but the archive was not read.
}

// entriesOf returns the result of Ledger.Of that can be trusted. l may be nil.
func (l *chainLedger) entriesOf(job string) []*ledger.Entry {
	if l == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(l.Of(job)), func(e *ledger.Entry) bool {
		return e.LaterSuccess != nil && !e.IsProblem && e.Last.Before(l.completeFrom)
	})
}

// ledgerOf returns the ledger of a source, or nil if all the records that matter are successes.
func (s *snapshot) ledgerOf(src chainSource) *chainLedger {
	l, isKnown := s.ledgers[src.key()]
	if !isKnown {
		l = s.readLedger(src)
		s.ledgers[src.key()] = l
	}
	return l
}

func (s *snapshot) readLedger(src chainSource) *chainLedger {
	mark, isClean := s.markOf(src), s.hasOnlySuccesses(src)
	var horizon time.Time
	if !isClean || !mark.IsZero() { // Most jobs are clean and have no mark, and need no horizon.
		horizon = s.horizonOf(src)
	}
	if isClean && len(mark.Problems) == 0 && !mark.From.Before(horizon) {
		s.outages.drop(src.key())
		return nil
	}
	c := s.recentChain(src, horizon)
	l := &chainLedger{Ledger: ledger.Read(c), completeFrom: horizon}
	if !l.Reach().Before(horizon) {
		s.outages.drop(src.key())
		return l
	}
	l.isPartial = true
	if isOfOtherHost := src.host != "" && !s.isOwn(src); isOfOtherHost && len(s.hosts) > maxArchivedHosts {
		return l // That host reports its open problems itself.
	}
	return cmp.Or(s.withArchive(src, c, horizon), l)
}

// addLedgers adds the ledgers of some hosts to Timeline.Ledgers. If the job has only one ledger, hosts is ignored.
func (s *snapshot) addLedgers(t *health.Timeline, hosts []string) {
	if job := t.Status.Job; s.runs.alone || !s.perHost(job) || job.Local {
		hosts = []string{""}
	}
	for _, host := range hosts {
		src := s.sourceOn(t.Status, host)
		l := s.ledgerOf(src)
		if entries := l.entriesOf(t.Status.Job.Name); len(entries) > 0 {
			t.Ledgers = append(t.Ledgers, entries)
		}
		if l != nil && l.isPartial && src.host != "" {
			t.PartlyKnown = append(t.PartlyKnown, src.host)
		}
	}
}
