package inspect

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// The recent history has about 50 records of each job. The records of a longer outage are read from the archive once, and
// cached as a summary. The summary is extended as further records leave the recent history.

const (
	// maxOutageRecords limits the records of a chain that are read to find its problems.
	maxOutageRecords = 100_000
	// maxArchivedHosts is the size of the largest cluster in which a node also reads the outages of the other hosts.
	maxArchivedHosts = 16
	// A summary is rebuilt after summaryLife. If it includes pending work, or the archive may still get older records,
	// it can change without a new record in the recent history, and is rebuilt after pendingLife.
	summaryLife = time.Hour
	pendingLife = time.Minute
	// Each run of an order makes the summary outdated. While an order works on the chain, the summary is therefore used for
	// restFactor times as long as it took to make, so that the cost of a firing does not grow with the outage.
	restFactor = 200
)

// outage summarizes the ledger of a chain for the firings in a period. It is never changed.
type outage struct {
	from, cut time.Time        // cut is exclusive
	entries   [][]ledger.Entry // for each job
	problems  []ledger.Range   // see ledger.Chain.EarlierProblems
	// known lists the recent records that affect the entries and that the entries already reflect. Any further record of that
	// kind makes the outage outdated.
	known      map[recordID]bool
	basis      outageBasis
	expires    time.Time // by the monotonic clock
	rested     time.Time // see restFactor
	isOutdated bool      // It extends an outage that was resting.
}

// outageBasis holds the facts other than records that an outage depends on. If one of them changes, the outage is rebuilt.
type outageBasis struct {
	loaded        time.Time
	jobs          int
	mark          time.Time // the oldest firing of the outage that the mark covers, or zero
	isInRetention bool      // all records since the beginning of the outage still exist
}

// outageCache is safe for concurrent use.
type outageCache struct {
	// summarizing is held while the archive is read. A long outage takes seconds and much memory, and several callers
	// usually need it at the same time.
	summarizing sync.Mutex

	mu    sync.Mutex
	byKey map[chainKey]*outage
	swept time.Time
}

func (c *outageCache) get(key chainKey) *outage {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byKey[key]
}

func (c *outageCache) drop(key chainKey) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.byKey, key)
}

func (c *outageCache) put(key chainKey, o *outage) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byKey == nil {
		c.byKey = make(map[chainKey]*outage)
	}
	if time.Since(c.swept) > summaryLife {
		c.swept = time.Now()
		maps.DeleteFunc(c.byKey, func(_ chainKey, old *outage) bool { return old.expires.Before(c.swept) })
	}
	c.byKey[key] = o
}

// withArchive returns the ledger of a chain whose problems reach back beyond its recent records, or nil if the archive cannot
// be read.
func (s *snapshot) withArchive(src chainSource, recent *ledger.Chain, horizon time.Time) *chainLedger {
	o := s.currentOutage(src, recent)
	if o == nil || o.cut.Before(horizon) {
		if o = s.updateOutage(src, recent, horizon); o == nil {
			return nil
		}
	}
	c := recent.Clone()
	c.Period.First, c.EarlierProblems = o.cut, o.problems
	for i, j := range c.Jobs {
		j.Earlier = o.entries[i]
	}
	return &chainLedger{Ledger: ledger.Read(c), completeFrom: o.from}
}

// currentOutage returns the cached outage of a chain, or nil if it is missing or outdated.
func (s *snapshot) currentOutage(src chainSource, recent *ledger.Chain) *outage {
	if o := s.outages.get(src.key()); o != nil && (s.isCurrent(o, recent) || time.Now().Before(o.rested) && s.isOrdered(src)) {
		return o
	}
	return nil
}

// isOrdered reports whether an order of this node is working on a chain.
func (s *snapshot) isOrdered(src chainSource) bool {
	return slices.ContainsFunc(src.members, func(job *scheduler.JobStatus) bool { return s.cfg.IsOrdered(job.Job.Name) })
}

// updateOutage returns an outage that reaches the horizon, or nil if the archive cannot be read.
func (s *snapshot) updateOutage(src chainSource, recent *ledger.Chain, horizon time.Time) *outage {
	s.outages.summarizing.Lock()
	defer s.outages.summarizing.Unlock()
	o := s.currentOutage(src, recent)
	if o != nil && !o.cut.Before(horizon) { // Another caller has just made it.
		return o
	}
	// The summary also covers the older half of the time since the horizon, so that it need not be extended for each new
	// record.
	if o = s.summarize(src, recent, o, horizon.Add(s.now.Sub(horizon)/2).Truncate(time.Second).Add(time.Second)); o != nil {
		s.outages.put(src.key(), o)
	}
	return o
}

func (s *snapshot) isCurrent(o *outage, recent *ledger.Chain) bool {
	for id := range affecting(recent, o.cut) {
		if !o.known[id] {
			return false
		}
	}
	return !o.isOutdated && time.Now().Before(o.expires) && o.basis == s.basisOf(o, recent)
}

func (s *snapshot) basisOf(o *outage, c *ledger.Chain) outageBasis {
	return outageBasis{
		loaded: s.cfg.Loaded().At, jobs: len(c.Jobs), mark: timing.Earlier(c.Mark.Oldest(), o.cut).UTC(),
		isInRetention: c.CompleteAfter.Before(o.from),
	}
}

func (o *outage) has(matches func(ledger.Entry) bool) bool {
	return slices.ContainsFunc(o.entries, func(entries []ledger.Entry) bool { return slices.ContainsFunc(entries, matches) })
}

// summarize returns the outage of the firings before cut, or nil if the archive cannot be read. If earlier is not nil, the
// result extends that outage, and only the newer records are read.
func (s *snapshot) summarize(src chainSource, recent *ledger.Chain, earlier *outage, cut time.Time) *outage {
	o, c := &outage{cut: cut, known: make(map[recordID]bool), expires: time.Now().Add(summaryLife)}, recent.Clone()
	began, reach := time.Now(), func() time.Time { return ledger.Read(c).Reach() }
	if earlier != nil {
		reach = func() time.Time { return earlier.cut }
	}
	records, err := s.storedLoader(src)
	if err == nil {
		o.from, err = records.load(src, c, reach)
	}
	if err != nil {
		return nil
	}
	// The period begins early enough to cover all firings that the mark lists, even if their records were not loaded.
	c.Period = history.Span{First: timing.Earlier(o.from, cmp.Or(c.Mark.Oldest(), o.from)), Last: cut.Add(-time.Nanosecond)}
	if earlier != nil {
		c.Period.First, c.EarlierProblems = o.from, earlier.problems
		o.from, o.expires = earlier.from, earlier.expires
		for i, j := range c.Jobs {
			j.Earlier = earlier.entries[i]
		}
	}

	l := ledger.Read(c)
	o.problems = l.NextMark(cut).Problems
	for _, j := range c.Jobs {
		o.entries = append(o.entries, l.Summary(j.Name))
	}
	for id := range affecting(recent, cut) {
		o.known[id] = true
	}
	mayGetRecords := s.coverage().CatchingUp || o.from.Before(s.lostUntil(src))
	if mayGetRecords || o.has(func(e ledger.Entry) bool { return e.GoesOn() }) {
		o.expires = timing.Earlier(o.expires, time.Now().Add(pendingLife))
	}
	o.basis, o.rested = s.basisOf(o, recent), time.Now().Add(restFactor*time.Since(began))
	if earlier != nil {
		o.rested, o.isOutdated = earlier.rested, !s.isCurrent(earlier, recent)
	}
	return o
}

// recordID identifies a record. The recordID of a run changes when the run ends.
type recordID struct {
	job, id string
	at      int64
}

// affecting yields the records of a chain that can change the results of the firings before a cut. It omits the scheduled
// successes of later firings, because ledger.Read applies those to a summary itself.
func affecting(c *ledger.Chain, cut time.Time) iter.Seq[recordID] {
	var ids []recordID
	for _, j := range c.Jobs {
		add := func(isAffecting bool, id string, at time.Time) {
			if isAffecting {
				ids = append(ids, recordID{j.Name, id, at.UnixMilli()})
			}
		}
		for _, run := range j.Runs {
			isLaterFailure := run.Firing.IsZero() && run.Outcome != history.Success && !ledger.Began(run).Before(cut)
			add(run.Firing.Before(cut) && !isLaterFailure, run.ID, run.FinishedAt)
		}
		for _, m := range j.Misses {
			add(m.Oldest().Before(cut), "miss "+m.Code, m.Firing)
		}
		for _, skip := range j.Skips {
			add(skip.Firing.Before(cut) || !skip.First.IsZero() && skip.First.Before(cut), "skip "+skip.RepeatedAt.String(), skip.Firing)
		}
		for _, d := range j.Dismissals {
			add(true, "dismissal", d.At)
		}
	}
	return slices.Values(ids)
}
