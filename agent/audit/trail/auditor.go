package trail

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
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

	turn sync.Mutex // an audit takes a processor
}

// recordWait is how long a record may take from another node. Without it, a firing that was decided a moment
// ago would be unaccounted.
const recordWait = 5 * time.Second

// Request says what to audit.
type Request struct {
	From, To time.Time // To is exclusive
	Selects  func(job string) bool
	Meter    *Meter // may be nil
}

// Meter measures the progress of an audit. It is safe for concurrent use.
type Meter struct{ done, total, records atomic.Int64 }

// Read returns the progress so far.
func (m *Meter) Read() api.AuditProgress {
	return api.AuditProgress{Done: m.done.Load(), Total: m.total.Load(), Records: m.records.Load()}
}

// task is the audit of one part of a job.
type task struct {
	part     audit.Part
	progress *scheduler.Progress
	result   api.JobAudit
}

// Audit compares the firings that were due with the records. In a cluster it takes some seconds longer if a record is
// absent.
func (a *Auditor) Audit(ctx context.Context, q Request) (api.Audit, error) {
	a.turn.Lock()
	defer a.turn.Unlock()
	timeline, now, err := a.timeline(audit.Period{From: q.From, To: q.To}, a.View() == nil)
	if err != nil {
		return api.Audit{}, err
	}
	period := audit.Period{From: q.From, To: timing.Earlier(q.To, now)}
	in := &inquiry{Auditor: a, timeline: timeline, period: period, now: now, meter: cmp.Or(q.Meter, new(Meter))}

	jobs := slices.DeleteFunc(timeline.Jobs(), func(job string) bool { return !q.Selects(job) })
	isConfigured := make(map[string]bool)
	var tasks []*task
	for _, job := range jobs {
		progress := a.Progress(job)
		isConfigured[job] = progress != nil
		for _, part := range timeline.Parts(job, period) {
			tasks = append(tasks, &task{part: part, progress: progress})
		}
	}
	in.meter.total.Store(int64(len(tasks)))

	in.run(ctx, tasks)
	incomplete := slices.DeleteFunc(slices.Clone(tasks), func(t *task) bool { return t.result.Unaccounted == 0 })
	if len(incomplete) > 0 && a.View() != nil {
		in.meter.done.Add(-int64(len(incomplete)))
		_ = timing.Sleep(ctx, recordWait) // run reports the end of ctx
		in.run(ctx, incomplete)
	}
	// A removed job is of interest only if it had firings.
	results := slices.DeleteFunc(in.sum(jobs, tasks), func(j api.JobAudit) bool { return !isConfigured[j.Name] && j.Due+j.Twice == 0 && j.NotJudged == nil })
	return api.Audit{Node: a.Node(), From: api.At(q.From), To: api.At(period.To), Jobs: results, NotJudged: in.notJudged()}, in.err
}

// run sets the results of some tasks from the present records.
func (in *inquiry) run(ctx context.Context, tasks []*task) {
	in.prepare()
	for _, t := range tasks {
		if in.err = cmp.Or(in.err, ctx.Err()); in.err != nil {
			return
		}
		t.result = in.audit(ctx, t.part, t.progress)
		in.meter.done.Add(1)
	}
}

// sum returns the result of each job.
func (in *inquiry) sum(jobs []string, tasks []*task) []api.JobAudit {
	results := make(map[string][]api.JobAudit)
	for _, t := range tasks {
		results[t.part.Job] = append(results[t.part.Job], t.result)
	}
	return lists.Map(jobs, func(job string) api.JobAudit {
		var pruned api.JobAudit
		from, to := timing.Later(in.period.From, in.coverage.Began), timing.Earlier(in.completeSince(in.coverage, job), in.period.To.Add(-1))
		if from.Before(to) {
			pruned.NotJudged = []api.AuditPeriod{{From: api.At(from), To: api.At(to), Reason: "records of that time are pruned"}}
		}
		return audit.Sum(job, slices.Insert(results[job], 0, pruned))
	})
}

// inquiry is one audit.
type inquiry struct {
	*Auditor
	timeline *audit.Timeline
	period   audit.Period
	now      time.Time
	meter    *Meter
	err      error // the first one

	coverage archive.Coverage
	gaps     []recordGap
	trimmed  map[string]time.Time          // by job: what this node has missed before that time, its peers may not keep
	sources  map[string]map[string]*source // by job and node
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
		in.gaps = append(in.gaps, recordGap{audit.Gap{From: from, To: to, Reason: reason}, node})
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
	in.findSources()
}

// others stands for all nodes but this one. No node has this name.
const others = "\x00"

func (in *inquiry) audit(ctx context.Context, part audit.Part, progress *scheduler.Progress) api.JobAudit {
	job := part.Job
	period, complete := in.period, in.completeSince(in.coverage, job)
	period.From, period.To = timing.Later(period.From, complete.Add(1)), period.To.Add(-1)
	judge := func(d depth) api.JobAudit {
		return in.timeline.Audit(part, audit.Evidence{
			Period: period, Now: in.now, Node: in.Node(), Progress: progress,
			Records: in.records(ctx, part, d),
			Gaps:    func(node string) []audit.Gap { return in.gapsOf(job, node) },
		})
	}
	var out api.JobAudit
	endsNow := in.now.Sub(in.period.To) < audit.LookBack // so few records follow
	if !endsNow {
		out = judge(nextRecords)
	}
	if endsNow || out.Unaccounted > 0 || len(out.NotJudged) > 0 {
		out = judge(allRanges)
	}
	if out.Unaccounted > 0 { // they may have been pruned meanwhile
		coverage, err := in.Archive.Coverage()
		pruned := func(f api.AuditFinding) bool { return !f.First.After(in.completeSince(coverage, job)) }
		in.err = cmp.Or(in.err, err)
		if in.completeSince(coverage, job).After(complete) && slices.ContainsFunc(out.Findings, pruned) {
			in.coverage = coverage
			return in.audit(ctx, part, progress)
		}
	}
	return out
}

// completeSince returns the time after which the archive has all records of a job, under all its names.
func (in *inquiry) completeSince(coverage archive.Coverage, job string) time.Time {
	return slices.MaxFunc(lists.Map(in.allNames(job), coverage.Since), time.Time.Compare)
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
		list = append(list, audit.Gap{To: until, Reason: "nodes that run in memory keep only their newest records"})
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
		add(audit.Period{To: began}, api.AuditBeforeStart)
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
