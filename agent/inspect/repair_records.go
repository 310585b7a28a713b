package inspect

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/ledger"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// recordSource has the records that one node has made under one job name.
type recordSource struct {
	archived archive.Subset
	loaded   []history.Record // the runs in progress, and those that began after the period
}

// recordSources holds sources by job name and node.
type recordSources map[string]map[string]*recordSource

func (s recordSources) at(job, node string) *recordSource {
	if s[job] == nil {
		s[job] = make(map[string]*recordSource)
	}
	if s[job][node] == nil {
		s[job][node] = new(recordSource)
	}
	return s[job][node]
}

// combine returns the records with some names on a host, or on all nodes if host is "".
func (s recordSources) combine(names []string, host string) (all recordSource) {
	for _, name := range names {
		sources := s[name]
		if host != "" {
			sources = map[string]*recordSource{host: cmp.Or(s[name][host], new(recordSource))}
		}
		for _, source := range sources {
			all.archived.Add(source.archived)
			all.loaded = append(all.loaded, source.loaded...)
		}
	}
	return all
}

// addRecords adds the records of all jobs.
func (r *repairInquiry) addRecords(ctx context.Context) error {
	if len(r.chains) == 0 {
		return nil
	}
	sources := make(recordSources)
	for _, run := range r.cfg.History.ClusterStarted() { // These are read first, so that a run that ends now is not overlooked.
		source := sources.at(run.Job, run.Node)
		source.loaded = append(source.loaded, history.Record{Run: &run})
	}
	var names []string
	for _, c := range r.chains {
		for _, status := range c.members {
			names = append(names, r.namesOf(status)...)
		}
	}
	subsets, err := r.cfg.Archive.SplitJobs(sortedSet(names), ledgerKinds...)
	if err != nil {
		return err
	}
	for key, subset := range subsets {
		sources.at(key.Job, key.Node).archived = subset
	}
	if err := r.addLateRuns(sources); err != nil {
		return err
	}
	read := r.cfg.Archive.Read
	if period := r.period(); r.Period != nil && period.First.Before(period.Last) { // The audit will read the same records.
		read = r.cfg.Archive.NewCache(ctx).Read
	}
	for _, c := range r.chains { // This precedes the records, which then include those that it has found.
		if !r.isOwn(c.chainSource) {
			c.RepeatsInGap = slices.DeleteFunc(slices.Clone(c.Repeats), func(repeat scheduler.Repeat) bool { return !r.mayLackOlderRequests(repeat) })
		}
		c.Repeats = slices.DeleteFunc(c.Repeats, func(repeat scheduler.Repeat) bool { return !r.hasRecordsOf(repeat, c, sources) })
	}
	errs := make([]error, len(r.chains))
	lists.OnAllCores(r.chains, func(i int, c plannedChain) {
		for k, status := range c.members {
			errs[i] = cmp.Or(errs[i], ctx.Err(), r.readJob(read, c, k, sources.combine(r.namesOf(status), c.Host)))
		}
	})
	return cmp.Or(errs...)
}

// hasRecordsOf reports whether this node has the records of some recent requests in the period of a chain. Time alone proves
// nothing, because records can be held up for any length of time. The newest request must have its run here, if it had one. The
// older ones are not known individually, so their records must also have had time to arrive. If those may lie in a gap, the
// plan leaves their firings alone (see RepeatsInGap).
func (r *repairInquiry) hasRecordsOf(repeat scheduler.Repeat, c plannedChain, sources recordSources) bool {
	switch {
	case repeat.First.After(c.Period.Last), repeat.Last.Before(c.Period.First):
		return false
	case r.isOwn(c.chainSource):
		return true
	case r.now.Sub(repeat.At) < scheduler.RecordsSettle:
		return false
	case repeat.LeftNoRun:
		return true
	}
	for _, status := range c.members {
		source := sources.combine(r.namesOf(status), c.Host)
		for record, err := range r.cfg.Archive.Read(source.archived, repeat.At.Add(-audit.LookBack), time.Time{}) {
			if err == nil && record.Run != nil && record.Run.RepeatedAt.Equal(repeat.At) {
				return true
			}
		}
	}
	return false
}

// mayLackOlderRequests reports whether a repeat combines several firings, and this node has a gap in which some of them may
// have been requested. It ignores the requests that the state would have forgotten if it had not combined them.
func (r *repairInquiry) mayLackOlderRequests(repeat scheduler.Repeat) bool {
	since := timing.Later(repeat.First, r.now.Add(-scheduler.RepeatsKept))
	overlaps := func(gap history.Gap) bool { return gap.To.After(since) && gap.From.Before(repeat.At) }
	return repeat.First.Before(repeat.Last) && slices.ContainsFunc(r.coverage.Gaps, overlaps)
}

// period returns the period that covers those of all chains.
func (r *repairInquiry) period() history.Span {
	all := r.chains[0].Period
	for _, c := range r.chains {
		all = history.Span{First: timing.Earlier(all.First, c.Period.First), Last: timing.Later(all.Last, c.Period.Last)}
	}
	return all
}

// readUpTo returns the time before which all records of a chain are read. It is zero for no limit.
func (r *repairInquiry) readUpTo() time.Time {
	if last := r.period().Last; r.Period != nil && last.Before(r.now) {
		return last.Add(time.Second)
	}
	return time.Time{}
}

// addLateRuns adds the retries and repeats that began after the period.
func (r *repairInquiry) addLateRuns(sources recordSources) error {
	r.end = r.readUpTo()
	if r.end.IsZero() {
		return nil
	}
	late, err := r.cfg.Archive.LateRuns(r.period().First, r.end)
	for _, record := range late {
		if record.Time().Before(r.end) {
			continue // It is read with the period.
		}
		source := sources.at(record.Job(), record.Node())
		source.loaded = append(source.loaded, record)
	}
	return err
}

// recordReader is like archive.Archive.Read.
type recordReader func(s archive.Subset, from, to time.Time) iter.Seq2[history.Record, error]

// readJob adds the records of a job's firings in the period of its chain, and the later records that can concern them.
func (r *repairInquiry) readJob(read recordReader, c plannedChain, position int, source recordSource) error {
	records := source.loaded
	for record, err := range read(source.archived, c.Period.First.Add(-audit.LookBack), r.end) {
		if err != nil {
			return err
		}
		records = append(records, record)
	}
	if !r.end.IsZero() {
		later, err := r.cfg.Archive.Following(source.archived, r.end, func(record history.Record) bool { return endsSearch(record, r.end) })
		if err != nil {
			return err
		}
		records = append(records, later...)
	}
	for _, record := range records {
		if !r.belongsTo(record, c.chainSource, c.members[position]) {
			continue
		}
		c.Jobs[position].Add(record)
		if run := record.Run; run != nil && run.Outcome == "" && !r.runs.alone && r.runs.APIRunning(*run).Unreachable {
			c.Silent = append(c.Silent, run)
		}
	}
	return nil
}

// endsSearch reports whether a plan needs no later records of the same kind as a record after its period. It needs all
// dismissals, the first scheduled success, the first manual success without a firing, and the ranges that begin in the period.
func endsSearch(record history.Record, end time.Time) bool {
	switch run := record.Run; {
	case run != nil && run.Outcome == history.Success && run.Trigger == string(scheduler.TriggerManual):
		return run.Firing.IsZero()
	case run != nil:
		return run.Outcome != history.Success || !run.Firing.Before(end)
	case record.Missed != nil:
		return !record.Missed.Oldest().Before(end)
	case record.Annotation.Kind == history.SkipKind:
		skips := outcome.ReadSkips(record.Node(), []history.Annotation{*record.Annotation})
		return len(skips) > 0 && !cmp.Or(skips[0].First, skips[0].Firing).Before(end)
	}
	return false
}

// needsAudit reports whether firings without a record could change a plan. The command asks for the plan of a single firing
// before and after each start, so that case avoids the audit if the records already decide it.
func (r *repairInquiry) needsAudit(plan *api.RepairPlan) bool {
	if r.Period == nil || len(r.chains) == 0 || r.local.Confined() {
		return false
	}
	period := r.period()
	if period.First.Before(period.Last) {
		return true
	}
	lacksSuccess := func(j *ledger.Job) bool {
		return !slices.ContainsFunc(j.Runs, func(run *history.Run) bool { return run.Firing.Equal(period.First) && run.Outcome == history.Success })
	}
	isUndecided := func(c plannedChain) bool {
		isListed := slices.ContainsFunc(plan.Work, func(w api.RepairWork) bool { return w.Job == c.Name && w.Host == c.Host })
		return !isListed && slices.ContainsFunc(c.Jobs, lacksSuccess)
	}
	return slices.ContainsFunc(r.chains, isUndecided)
}

// addAudit adds the firings without a record to the jobs, and reports whether there are any. It also returns the periods in
// which the audit cannot even tell which firings lack a record.
func (r *repairInquiry) addAudit() (gaps []api.AuditPeriod, isChanged bool, err error) {
	jobs := make(map[string]map[string]*ledger.Job) // by name and host
	for _, c := range r.chains {
		for _, j := range c.Jobs {
			if jobs[j.Name] == nil {
				jobs[j.Name] = make(map[string]*ledger.Job)
			}
			jobs[j.Name][c.Host] = j
		}
	}
	jobOn := func(name, node string) *ledger.Job { // The audit names no node while it knows only one.
		if r.runs.alone {
			node = ""
		}
		return cmp.Or(jobs[name][node], jobs[name][cmp.Or(node, r.runs.Node)])
	}
	period := r.period()
	result, err := r.Audit(period.First, period.Last.Add(time.Second), func(job string) bool { return jobs[job] != nil })
	for _, p := range result.NotJudged {
		if p.Reason != api.AuditBeforeStart {
			gaps = append(gaps, p)
		}
	}
	for _, job := range result.Jobs {
		for _, f := range job.Findings {
			if j := jobOn(job.Name, f.Node); j != nil && f.Kind == api.AuditUnaccounted {
				j.Unaccounted, isChanged = append(j.Unaccounted, history.Span{First: f.First.Time, Last: f.Last.Time}), true
			}
		}
		for _, p := range job.NotJudged {
			switch j := jobOn(job.Name, p.Node); {
			case p.Reason == api.AuditPending:
			case p.Count == 0:
				gaps = addGap(gaps, p)
			case j != nil:
				j.Unjudged, isChanged = append(j.Unjudged, history.Span{First: p.From.Time, Last: p.To.Time}), true
			}
		}
	}
	return gaps, isChanged, err
}

// addGap adds a period to a list that has one period for each reason.
func addGap(gaps []api.AuditPeriod, p api.AuditPeriod) []api.AuditPeriod {
	i := slices.IndexFunc(gaps, func(known api.AuditPeriod) bool { return known.Reason == p.Reason })
	if i < 0 {
		return append(gaps, p)
	}
	gaps[i].From, gaps[i].To = api.At(timing.Earlier(gaps[i].From.Time, p.From.Time)), api.At(timing.Later(gaps[i].To.Time, p.To.Time))
	return gaps
}
