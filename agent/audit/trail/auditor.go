package trail

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// Auditor collects the evidence for package audit.
type Auditor struct {
	*Schedules
	Job      func(name string) (scheduler.JobStatus, bool)
	Progress func(job string) *scheduler.Progress
	View     func() *election.View // nil: no cluster is running
	Synced   func() bool           // this node has the recent records of the peers that it reaches
	Volatile func() int            // how many peers have no data directory
	Durable  bool                  // the archive has a file

	turn sync.Mutex // an audit takes a processor
}

// recordWait is how long a record may take from another node. Without it, a firing that was decided a moment
// ago would be unaccounted.
const recordWait = 5 * time.Second

// Audit audits the firings from one time on and before another, of the jobs that selected accepts. In a cluster it takes
// some seconds longer if a record is absent.
func (a *Auditor) Audit(ctx context.Context, from, to time.Time, selected func(job string) bool) (api.Audit, error) {
	a.turn.Lock()
	defer a.turn.Unlock()
	timeline, now, err := a.timeline(a.View() == nil)
	if err != nil {
		return api.Audit{}, err
	}
	in := &inquiry{Auditor: a, timeline: timeline, period: audit.Period{From: from, To: timing.Earlier(to, now)}, now: now}
	jobs := slices.DeleteFunc(timeline.Jobs(), func(job string) bool { return !selected(job) })
	progress := make(map[string]*scheduler.Progress, len(jobs))
	for _, job := range jobs {
		progress[job] = a.Progress(job)
	}
	results := make([]api.JobAudit, len(jobs))
	for again := false; ; again = true {
		in.prepare()
		absent := false
		for i, job := range jobs {
			in.err = cmp.Or(in.err, ctx.Err())
			if in.err == nil && (!again || results[i].Unaccounted > 0) {
				results[i] = in.audit(job, progress[job])
				absent = absent || results[i].Unaccounted > 0
			}
		}
		if again || !absent || a.View() == nil {
			break
		}
		_ = timing.Sleep(ctx, recordWait)
	}
	// A removed job is of interest only if it had firings.
	results = slices.DeleteFunc(results, func(j api.JobAudit) bool { return progress[j.Name] == nil && j.Due+j.Twice == 0 && j.NotJudged == nil })
	return api.Audit{Node: a.Node(), From: api.At(from), To: api.At(in.period.To), Jobs: results, NotJudged: in.notJudged()}, in.err
}

// inquiry is one audit.
type inquiry struct {
	*Auditor
	timeline *audit.Timeline
	period   audit.Period
	now      time.Time
	err      error // the first one

	coverage  archive.Coverage
	gaps      []recordGap
	trimmed   map[string]time.Time      // by job: what this node has missed before that time, its peers may not keep
	preloaded map[string][]audit.Record // by job: the runs in progress and the late ones; without a file, all records
}

// recordGap is a period in which the records of a node, or with "" of any node, may be incomplete.
type recordGap struct {
	audit.Gap
	node string
}

// prepare reads what applies to all jobs.
func (in *inquiry) prepare() {
	in.gaps = nil
	addGap := func(node string, from, to time.Time, reason string) {
		in.gaps = append(in.gaps, recordGap{audit.Gap{Period: audit.Period{From: from, To: to}, Reason: reason}, node})
	}
	view := in.View()
	coverage, err := in.Archive.Coverage()
	in.coverage, in.err = coverage, cmp.Or(in.err, err)
	if view != nil && (coverage.CatchingUp || !in.Synced()) {
		addGap(others, time.Time{}, in.now, "this node is still copying records")
	}
	for _, gap := range coverage.Gaps {
		addGap(gap.Node, gap.From, gap.To, "this node has a gap in its records")
	}
	if view != nil {
		for _, p := range view.Peers() {
			if !p.Status.Fresh() {
				addGap(cmp.Or(p.NodeName, others), p.LastSeen.Add(-recordWait), in.now, cmp.Or(p.NodeName, p.Host)+" cannot be reached, and may have the records of these firings")
			}
		}
	}
	if view != nil && in.Volatile() > 0 {
		in.trimmed = in.History.Trimmed()
	}
	in.preload()
}

// others stands for all nodes but this one. No node has this name.
const others = "\x00"

func (in *inquiry) audit(job string, progress *scheduler.Progress) api.JobAudit {
	period, complete := in.period, in.coverage.Since(job)
	period.From, period.To = timing.Later(period.From, complete.Add(1)), period.To.Add(-1)
	judge := func(d depth) api.JobAudit {
		return in.timeline.Audit(job, audit.Evidence{
			Period: period, Now: in.now, Node: in.Node(), Progress: progress,
			Records: func(job string) []audit.Record { return in.records(job, d) },
			Gaps:    func(node string) []audit.Gap { return in.gapsOf(job, node) },
		})
	}
	var out api.JobAudit
	endsNow := in.now.Sub(in.period.To) < lookBack // so few records follow
	if !endsNow {
		out = judge(nextRecords)
	}
	if endsNow || out.Unaccounted > 0 || len(out.NotJudged) > 0 {
		out = judge(allRanges)
	}
	if out.Unaccounted > 0 { // they may have been pruned meanwhile
		coverage, err := in.Archive.Coverage()
		pruned := func(f api.AuditFinding) bool { return !f.First.After(coverage.Since(job)) }
		in.err = cmp.Or(in.err, err)
		if coverage.Since(job).After(complete) && slices.ContainsFunc(out.Findings, pruned) {
			in.coverage = coverage
			return in.audit(job, progress)
		}
	}
	if from, to := timing.Later(in.period.From, in.coverage.Began), timing.Earlier(complete, period.To); from.Before(to) {
		out.NotJudged = slices.Insert(out.NotJudged, 0, api.AuditPeriod{From: api.At(from), To: api.At(to), Reason: "records of that time are pruned"})
	}
	return out
}

// gapsOf returns the gaps in the records of a job on a node, or with "" on any node.
func (in *inquiry) gapsOf(job, node string) (list []audit.Gap) {
	for _, d := range in.gaps {
		if node == "" && in.withheldFrom(d.node, job) {
			continue
		}
		if node == "" || d.node == "" || d.node == node || d.node == others && node != in.Node() {
			list = append(list, d.Gap)
		}
	}
	if until, ok := in.trimmed[job]; ok && node != in.Node() {
		list = append(list, audit.Gap{Period: audit.Period{To: until}, Reason: "nodes without a dataDir keep only their newest records"})
	}
	return list
}

// notJudged returns the periods that cannot be judged for any job, or for the jobs of a confined worker.
func (in *inquiry) notJudged() (list []api.AuditPeriod) {
	from := in.period.From
	add := func(p audit.Period, reason string) {
		p.From, p.To = timing.Later(p.From, from), timing.Earlier(p.To, in.period.To)
		if p.From.Before(p.To) {
			list, from = append(list, api.AuditPeriod{From: api.At(p.From), To: api.At(p.To), Reason: reason}), p.To
		}
	}
	if began := in.timeline.Began(); in.coverage.Began.After(began) {
		add(audit.Period{To: in.coverage.Began}, "this node has no complete records of that time")
	} else {
		add(audit.Period{To: began}, "no schedules are recorded for that time")
	}
	for _, p := range in.timeline.Unknown() {
		add(p, "the schedules of that time are lost")
	}
	omitted := in.timeline.Omitted()
	for _, node := range slices.Sorted(maps.Keys(omitted)) {
		if to := timing.Earlier(omitted[node], in.period.To); in.period.From.Before(to) {
			reason := "the confined worker " + node + " has too many jobs, restarts or changes of schedules to judge all of its own firings"
			list = append(list, api.AuditPeriod{From: api.At(in.period.From), To: api.At(to), Node: node, Reason: reason})
		}
	}
	return list
}
