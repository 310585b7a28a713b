package inspect

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/agent/audit/trail"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// addRecords adds the records of all jobs.
func (r *repairInquiry) addRecords(ctx context.Context) error {
	if len(r.chains) == 0 {
		return nil
	}
	var names []string
	for _, c := range r.chains {
		r.addRecent(c.chainSource, &c.Chain.Chain, r.horizonOf(c.chainSource))
		names = append(names, r.recordNames(c.chainSource)...)
		r.addSilentRuns(c)
	}
	subsets, err := r.cfg.Archive.SplitJobs(sortedSet(names), ledgerKinds...)
	if err != nil {
		return err
	}
	records, period, lookBack := r.newLoader(subsets), r.period(), audit.LookBack
	records.skipsManualRuns = r.isFollowUp
	if r.Period != nil {
		if err := records.limitTo(period); err != nil {
			return err
		}
		if period.First.Before(period.Last) { // The audit will read the same records.
			records.read = r.cfg.Archive.NewCache(ctx).Read
		} else {
			lookBack = 0 // limitTo has found all runs of the firing.
		}
	}
	for _, c := range r.chains { // This precedes the records, which then include those that it has found.
		if !r.isOwn(c.chainSource) {
			c.RepeatsInGap = slices.DeleteFunc(slices.Clone(c.Repeats), func(repeat scheduler.Repeat) bool { return !r.mayLackOlderRequests(repeat) })
		}
		c.Repeats = slices.DeleteFunc(c.Repeats, func(repeat scheduler.Repeat) bool { return !r.hasRecordsOf(repeat, c, records) })
	}
	errs := make([]error, len(r.chains))
	lists.OnAllCores(r.chains, func(i int, c plannedChain) {
		if errs[i] = ctx.Err(); errs[i] == nil {
			_, errs[i] = records.load(c.chainSource, &c.Chain.Chain, func() time.Time { return c.Period.First.Add(-lookBack) })
		}
	})
	return cmp.Or(errs...)
}

// addSilentRuns adds the unfinished runs on unreachable nodes to repair.Chain.Silent.
func (r *repairInquiry) addSilentRuns(c plannedChain) {
	for _, j := range c.Jobs {
		for _, run := range j.Runs {
			if run.Outcome == "" && !r.runs.alone && r.runs.APIRunning(*run).Unreachable {
				c.Silent = append(c.Silent, run)
			}
		}
	}
}

// hasRecordsOf reports whether this node has the records of some recent requests in the period of a chain. Time alone proves
// nothing, because records can be held up for any length of time. The newest request must have its run here, if it had one. The
// older ones are not known individually, so their records must also have had time to arrive. If those may lie in a gap, the
// plan leaves their firings alone (see RepeatsInGap).
func (r *repairInquiry) hasRecordsOf(repeat scheduler.Repeat, c plannedChain, records *loader) bool {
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
	source := records.sourceOf(r.recordNames(c.chainSource), c.Host)
	for record, err := range r.cfg.Archive.Read(source.archived, repeat.At.Add(-audit.LookBack), time.Time{}) {
		if err == nil && record.Run != nil && record.Run.RepeatedAt.Equal(repeat.At) {
			return true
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

// needsAudit reports whether firings without a record could change a plan. An order asks for the plan of a single firing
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
func (r *repairInquiry) addAudit(ctx context.Context) (gaps []api.AuditPeriod, isChanged bool, err error) {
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
	result, err := r.cfg.Auditor.Audit(ctx, trail.Request{
		From: period.First, To: period.Last.Add(time.Second), Selects: func(job string) bool { return jobs[job] != nil },
	})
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
