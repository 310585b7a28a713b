package inspect

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// Overlaps reports whether a period contains any of some firings. Both include their ends. A zero end of the period is open.
func Overlaps(period, firings history.Span) bool {
	return !firings.Last.Before(period.First) && (period.Last.IsZero() || !firings.First.After(period.Last))
}

// FiringResults merges the records in why, and returns the results in some periods with their standings and remedies. It reads
// the archive for each period that has a start.
func (in *Inspector) FiringResults(ctx context.Context, job *scheduler.JobStatus, why *api.Why, periods ...history.Span) []api.FiringResult {
	s := in.clusterSnapshot(ctx)
	periodOf := func(r *api.FiringResult) int {
		firings := history.Span{First: cmp.Or(r.First, r.At).Time, Last: r.At.Time}
		return slices.IndexFunc(periods, func(period history.Span) bool { return Overlaps(period, firings) })
	}
	results := mergeRecords(why, s.perHost(job.Job) && !s.runs.alone, s.now)
	results = slices.DeleteFunc(results, func(r api.FiringResult) bool { return periodOf(&r) < 0 })

	verdict := sync.OnceValue(func() health.Verdict { return s.evaluateJob(new(s.briefJob(*job)), job) })
	type hostPeriod struct {
		host   string
		period int
	}
	ledgers := make(map[hostPeriod]*jobLedger)
	for i := range results {
		r := &results[i]
		if r.Last.IsZero() {
			continue
		}
		src := s.sourceOn(job, r.Node)
		key := hostPeriod{src.host, periodOf(r)}
		if ledgers[key] == nil {
			ledgers[key] = s.jobLedgerOf(src, job.Job.Name, periods[key.period])
		}
		span := history.Span{First: r.First.Time, Last: r.Last.Time}
		e := ledgers[key].entryFor(span)
		if e == nil {
			continue
		}
		r.Standing, r.Problem = string(e.Standing), e.IsProblem
		if e.Dismissal != nil {
			r.Dismissal = new(APIDismissal(job.Job.Name, src.host, e.Dismissal))
		} else {
			r.StandingReason = e.Why
		}
		if e.IsLeft() && e.Remedy.Action != 0 {
			advice := verdict().AdviceFor(e, span, r.Node)
			r.Advice, r.Command, r.Remedy = advice.Advice, advice.Command, advice.Remedy
		}
	}
	return results
}

// jobLedger finds the ledger's entries for the firings of one job.
type jobLedger struct {
	job string
	// current has the entries on which the job's health is based. They can be older than the entries in the field all.
	current []*ledger.Entry
	// all is the ledger of the loaded records. It is complete only for the firings from completeFrom on.
	all          *ledger.Ledger
	completeFrom time.Time
}

// jobLedgerOf is like roundAt, for the firings of a period. If the period is zero, it reads only the recent records.
func (s *snapshot) jobLedgerOf(src chainSource, job string, period history.Span) *jobLedger {
	l := &jobLedger{job: job, current: s.ledgerOf(src).entriesOf(job), completeFrom: s.horizonOf(src)}
	c := s.recentChain(src, l.completeFrom)
	c.Period = period
	if !period.First.IsZero() { // Restored records are only in the archive, however new they are.
		if from, err := s.loadPeriod(src, c); err == nil { // Otherwise the older firings get no standing.
			l.completeFrom = timing.Earlier(l.completeFrom, from)
		}
	}
	l.all = ledger.Read(c)
	return l
}

// loadPeriod adds the archived records of a chain's period. It returns the time from which the chain has all of them.
func (s *snapshot) loadPeriod(src chainSource, c *ledger.Chain) (time.Time, error) {
	records, err := s.storedLoader(src)
	if err != nil {
		return time.Time{}, err
	}
	if err := records.limitTo(history.Span{First: c.Period.First, Last: cmp.Or(c.Period.Last, s.now)}); err != nil {
		return time.Time{}, err
	}
	return records.load(src, c, func() time.Time { return c.Period.First })
}

// entryFor returns the entry of some firings, or nil if it is not known. Of several entries, it prefers one that is not done.
func (l *jobLedger) entryFor(firings history.Span) *ledger.Entry {
	isLeftInPeriod := func(e *ledger.Entry) bool {
		return e.HasFiring && e.IsLeft() && !e.Last.Before(firings.First) && !e.First.After(firings.Last)
	}
	if firings.Last.Before(l.completeFrom) {
		return findEntry(l.current, isLeftInPeriod)
	}
	if e := findEntry(slices.Concat(l.current, l.all.Of(l.job)), isLeftInPeriod); e != nil {
		return e
	}
	round := l.all.At(firings.Last)
	isOfJob := func(e *ledger.Entry) bool { return e.Job.Name == l.job && e.Cause != ledger.Absent }
	return findEntry(round.Select(isOfJob), isOfJob)
}

func findEntry(entries []*ledger.Entry, matches func(*ledger.Entry) bool) *ledger.Entry {
	if i := slices.IndexFunc(entries, matches); i >= 0 {
		return entries[i]
	}
	return nil
}
