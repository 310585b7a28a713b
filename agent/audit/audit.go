package audit

import (
	"iter"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
)

// Period is the instants from From to To, both included.
type Period struct{ From, To time.Time }

// Gap is a period whose records may be absent for a harmless reason. These can be about earlier firings.
type Gap struct {
	Period
	Reason string
}

// Evidence is what is known about one [Part].
type Evidence struct {
	Period   // that is audited
	Now      time.Time
	Node     string              // that is asked
	Progress *scheduler.Progress // read before the records; nil if Node does not have the job
	// Gaps returns the gaps in the records of a node, or with "" in those of any node.
	Gaps func(node string) []Gap
	// Records yields the records of [Part.Jobs] on [Part.Nodes] about the firings of Period, the next ones of each node,
	// and perhaps others. The records without Record.Filed come first, and the others follow newest first.
	Records iter.Seq[Record]
}

// The reasons for which firings are not judged, besides those of Evidence.Gaps.
const (
	reasonPending  = api.AuditPending
	reasonFenced   = "the job's state was lost or upgraded after these firings"
	reasonChange   = "an agent started or changed its jobs around that time"
	reasonOutvoted = "the job was not configured on a majority of the nodes, so it may not have run"
	reasonWaiting  = "these firings may have been queued, or may still be queued"
	reasonAlone    = "a node handled these firings while it had no quorum"
	reasonFresh    = "the node ran an older version"
	reasonZone     = "this node cannot compute the schedule of these firings"
)

// slack, in seconds, covers the way of a record to another node and the difference between two clocks.
const slack = 10

// Audit returns the result for a part. It lists at most maxListed findings and periods.
func (t *Timeline) Audit(p Part, e Evidence) api.JobAudit { return t.auditInBatches(p, e, batchSize) }

func (t *Timeline) auditInBatches(p Part, e Evidence, size int) api.JobAudit {
	var results []api.JobAudit
	for b := range t.batches(p, e.Records, size) {
		results = append(results, t.auditBatch(p, e, b))
	}
	slices.Reverse(results)
	return Sum(p.Job, results)
}

func (t *Timeline) auditBatch(p Part, e Evidence, b batch) api.JobAudit {
	var out api.JobAudit
	t.own = b.appendRecords(t.own[:0], p.Job)
	a := auditRun{out: &out, firingIndex: newFiringIndex(t.own, p.scope.node != "")}
	if len(t.nodes) > 1 {
		a.node = p.scope.node
	}
	for _, outvoted := range t.outvoted(p.Job, p.scope) {
		a.excuses = append(a.excuses, excuse{outvoted, reasonOutvoted})
	}
	a.weigh(e, p.scope, p.eras[len(p.eras)-1], slices.Clip(p.changes))
	for i, era := range p.eras {
		within := era.and(between(e.From, e.To)).and(b.span)
		if within.empty() {
			continue
		}
		if strict := within; era.strict {
			if i+1 == len(p.eras) && era.last < e.Now.Unix() || i+1 < len(p.eras) && !p.eras[i+1].strict {
				strict.last = min(strict.last, era.last-1) // a node records a new policy just after it applies it
			}
			a.findTwice(strict)
		}
		a.count(era, t.firingsOf(era.Definition, a.firingIndex, b), within)
	}
	return out
}

// firingsOf returns the firings of a definition; nil if they cannot be computed. A step is due when a job before
// it has run.
func (t *Timeline) firingsOf(d Definition, own *firingIndex, b batch) firings {
	if d.After == "" {
		if _, ok := t.tables[d]; !ok {
			t.tables[d] = d.timetable()
		}
		return t.tables[d]
	}
	due := slices.Clone(own.scheduled)
	for before := range strings.SplitSeq(d.After, "\n") {
		for _, r := range b.appendRecords(nil, before) {
			// A round without a majority is kept in memory only.
			if r.Kind <= Lost && !r.Last.IsZero() && r.RepeatedAt.IsZero() && r.AloneSince.IsZero() {
				due = append(due, r.Last.Unix())
			}
		}
	}
	return sorted(due)
}

// auditRun adds up the firings of a job in one scope.
type auditRun struct {
	out  *api.JobAudit
	node string // "" for the cluster, and for a single agent
	*firingIndex

	excuses []excuse // about firings
	gaps    []excuse // about the time at which records were written
	changes []span
	sure    int64 // changes excuse nothing after this
}

// excuse is a reason for which the firings of a span are not judged.
type excuse struct {
	span
	reason string
}

// weigh collects the reasons that can excuse an absent record. latest is the job's newest era.
func (a *auditRun) weigh(e Evidence, s *scope, latest era, changes []span) {
	add := func(s span, reason string) { a.excuses = append(a.excuses, excuse{s, reason}) }
	a.sure = forever
	if p := e.Progress; p != nil && latest.last >= e.Now.Unix() && (p.Shared && s.node == "" || !p.Shared && s.node == e.Node) {
		for _, pending := range p.Pending {
			add(between(pending.First, pending.Last), reasonPending)
		}
		add(span{always, p.Fenced.Unix()}, reasonFenced)
		if !p.Since.IsZero() {
			a.sure = max(p.Since.Unix(), changes[len(changes)-1].last)
			changes = append(changes, span{p.Since.Unix(), p.Since.Unix()})
		}
	} else {
		add(span{e.Now.Add(-latest.Deadline-latest.Splay).Unix() - slack, forever}, reasonPending)
	}
	for _, d := range e.Gaps(s.node) {
		a.gaps = append(a.gaps, excuse{span{d.From.Unix(), d.To.Unix() + slack}, d.Reason})
	}
	for _, fresh := range s.fresh {
		add(fresh, reasonFresh)
	}
	for _, alone := range a.alone {
		add(alone, reasonAlone)
	}
	a.changes = append(changes, span{latest.last + 1, forever})
	for _, start := range s.starts {
		a.changes = append(a.changes, span{start - 1, start}) // jobs can start before the annotation is written
	}
}

// count adds the firings of an era that lie within a span.
func (a *auditRun) count(era era, due firings, within span) {
	if due == nil {
		a.unjudged(within, 0, reasonZone)
		return
	}
	from := sort.Search(len(a.entries), func(i int) bool { return a.entries[i].last >= within.first })
	rest := within
	for _, e := range a.entries[from:] {
		if e.first > within.last {
			break
		}
		var hole span
		hole, rest = rest.around(e.span)
		a.absent(era, due, hole)
		if e.incomplete {
			a.absent(era, due, e.span)
		} else {
			a.tally(e, due.count(e.and(within)))
		}
	}
	a.absent(era, due, rest)
}

func (a *auditRun) tally(e entry, n int64) {
	switch a.out.Due += n; {
	case n == 0:
	case e.kind == Ran:
		a.out.Ran += n
	case e.kind == Missed:
		addCause(&a.out.Missed, e.cause, n)
	case e.kind == Skipped:
		addCause(&a.out.Skipped, e.cause, n)
	default:
		a.out.Unknown += n
	}
}

// absent judges a span without records.
func (a *auditRun) absent(era era, due firings, hole span) {
	if hole.empty() || due.count(hole) == 0 {
		return
	}
	excuses, reach := slices.Clip(a.excuses), a.reach(hole)
	for _, gap := range a.gaps {
		// The absent records were written before the next one, which may be long after their firings.
		if era.Deadline == 0 || gap.first <= max(reach.last, a.late[reach.last]) {
			excuses = append(excuses, excuse{span{always, gap.last}, gap.reason})
		}
	}
	if slices.ContainsFunc(a.changes, func(c span) bool { return !c.and(reach).empty() }) {
		excuses = append(excuses, excuse{span{always, a.sure}, reasonChange})
	} else if era.Deadline == 0 {
		excuses = append(excuses, excuse{span{always, a.sure}, reasonWaiting})
	}
	a.judge(due, hole, excuses)
}

// judge lists the firings of a span as not judged where they meet an excuse, and otherwise as unaccounted.
func (a *auditRun) judge(due firings, s span, excuses []excuse) {
	if s.empty() || due.count(s) == 0 {
		return
	}
	i := slices.IndexFunc(excuses, func(d excuse) bool { return !d.and(s).empty() })
	if i < 0 {
		n := due.count(s)
		a.out.Due, a.out.Unaccounted = a.out.Due+n, a.out.Unaccounted+n
		a.find(api.AuditUnaccounted, due.trim(s), n, nil)
		return
	}
	before, after := s.around(excuses[i].span)
	a.judge(due, before, excuses[i+1:])
	if excused := s.and(excuses[i].span); due.count(excused) > 0 {
		a.unjudged(due.trim(excused), due.count(excused), excuses[i].reason)
	}
	a.judge(due, after, excuses[i+1:])
}

func (a *auditRun) findTwice(within span) {
	for _, d := range a.doubles {
		if within.has(d.at) {
			a.out.Twice++
			a.find(api.AuditTwice, span{d.at, d.at}, 1, d.runs)
		}
	}
}

func (a *auditRun) find(kind string, s span, n int64, runs []string) {
	if len(a.out.Findings) < maxListed {
		a.out.Findings = append(a.out.Findings, api.AuditFinding{Kind: kind, First: instant(s.first), Last: instant(s.last), Count: n, Node: a.node, Runs: runs})
	}
}

// unjudged lists a span. It extends the last period instead if both are pending.
func (a *auditRun) unjudged(s span, n int64, reason string) {
	list := append(a.out.NotJudged, api.AuditPeriod{From: instant(s.first), To: instant(s.last), Count: n, Node: a.node, Reason: reason})
	if before := len(list) - 2; before >= 0 && reason == reasonPending && list[before].Reason == reasonPending {
		list = mergeFrom(list, before)
	}
	a.out.NotJudged = limitPeriods(list)
}

func instant(seconds int64) api.Instant { return api.At(time.Unix(seconds, 0)) }
