package inspect

import (
	"cmp"
	"errors"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/ledger"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// This file adds the archived records of a chain to its recent records, for health, for repairs and for single rounds.

// startsEarly is how much earlier than its firing a run may have started, according to the clock of its node.
const startsEarly = time.Minute

// ledgerKinds lists the kinds of the records that a ledger needs; see archive.Query.Kind.
var ledgerKinds = []string{"", history.SkipKind, history.DismissalKind, history.HostDismissalKind}

var errArchiveBusy = errors.New("the archive cannot be read at present")

// loader reads the archived records of some chains. Once it is set up, it is safe for concurrent use.
type loader struct {
	*snapshot
	sources         map[string]map[string]*recordSource // by job name and node
	read            func(s archive.Subset, from, to time.Time) iter.Seq2[history.Record, error]
	end             time.Time // see limitTo
	limit           int       // the most records to read for one chain, or 0
	skipsManualRuns bool      // see FiringQuery.IsFollowUp
}

// recordSource has the records that one node has made under one job name.
type recordSource struct {
	archived archive.Subset
	late     []history.Record // see limitTo
}

// newLoader returns a loader for the results of archive.Archive.SplitJobs.
func (s *snapshot) newLoader(subsets map[archive.Source]archive.Subset) *loader {
	l := &loader{snapshot: s, sources: make(map[string]map[string]*recordSource), read: s.cfg.Archive.Read}
	for key, subset := range subsets {
		l.source(key.Job, key.Node).archived = subset
	}
	return l
}

// storedLoader returns a loader for one chain. It does not wait for pending writes, whose records are among the recent ones.
func (s *snapshot) storedLoader(src chainSource) (*loader, error) {
	subsets, ok := s.cfg.Archive.SplitStored(s.recordNames(src), ledgerKinds...)
	if !ok {
		return nil, errArchiveBusy
	}
	l := s.newLoader(subsets)
	l.limit = maxOutageRecords
	return l, nil
}

// recordNames returns the names under which the jobs of a chain may have records.
func (s *snapshot) recordNames(src chainSource) (names []string) {
	for _, status := range src.members {
		names = append(names, s.namesOn(src.host, status)...)
	}
	return sortedSet(names)
}

// namesOn is namesOf with the name by which a host knows the job.
func (s *snapshot) namesOn(host string, job *scheduler.JobStatus) []string {
	return lists.Distinct(append(s.namesOf(job), s.nameOn(host, job.Job)))
}

// nameOn returns the name by which a host knows a job, as far as the snapshot has that host.
func (s *snapshot) nameOn(host string, job *jobspec.Job) string {
	if others := s.otherHosts[host]; len(others) > 0 {
		return others[0].Report.NameOf(job)
	}
	return job.Name
}

func (l *loader) source(job, node string) *recordSource {
	if l.sources[job] == nil {
		l.sources[job] = make(map[string]*recordSource)
	}
	if l.sources[job][node] == nil {
		l.sources[job][node] = new(recordSource)
	}
	return l.sources[job][node]
}

// sourceOf combines the records with some names on a host, or on all nodes if host is "".
func (l *loader) sourceOf(names []string, host string) (all recordSource) {
	for _, name := range names {
		sources := l.sources[name]
		if host != "" {
			sources = map[string]*recordSource{host: cmp.Or(sources[host], new(recordSource))}
		}
		for _, source := range sources {
			all.archived.Add(source.archived)
			all.late = append(all.late, source.late...)
		}
	}
	return all
}

// limitTo lets the loader skip the records after a period, apart from those that can concern the period's firings.
func (l *loader) limitTo(period history.Span) error {
	if !period.Last.Before(l.now) {
		return nil
	}
	l.end = period.Last.Add(time.Second)
	isOneFiring := period.First.Equal(period.Last)
	var late []history.Record
	var err error
	if isOneFiring {
		late, err = l.cfg.Archive.RunsOfFiring(slices.Collect(maps.Keys(l.sources)), period.First)
	} else {
		late, err = l.cfg.Archive.LateRuns(period.First, l.end)
	}
	for _, record := range late {
		isMisdated := isOneFiring && record.Time().Add(startsEarly).Before(period.First)
		if isMisdated || !record.Time().Before(l.end) { // The others are read with the period.
			source := l.source(record.Job(), record.Node())
			source.late = append(source.late, record)
		}
	}
	return err
}

// load adds the archived records of a chain to its recent records, newest first, back to the firing that reach returns. It
// calls reach repeatedly, because the added records can change the answer. It returns the time from which c has all records.
func (l *loader) load(src chainSource, c *ledger.Chain, reach func() time.Time) (from time.Time, err error) {
	source, add := l.sourceOf(l.recordNames(src), src.host), l.adder(src, c)
	if !l.end.IsZero() {
		later, err := l.cfg.Archive.Following(source.archived, l.end, l.endsSearch)
		if err != nil {
			return from, err
		}
		for _, record := range slices.Concat(source.late, later) {
			add(record)
		}
	}

	from, count, nextReach := reach(), 0, 64
	for record, err := range l.read(source.archived, time.Time{}, l.end) {
		if err != nil {
			return from, err
		}
		complete := record.Time().Add(startsEarly) // All records of the later firings have been read.
		if count++; count == nextReach || complete.Before(from) {
			from, nextReach = reach(), 4*count
		}
		if complete.Before(from) || count == l.limit {
			return timing.Later(from, complete), nil
		}
		add(record)
	}
	return reach(), nil
}

// adder returns a function that adds a record to its job in a chain, unless the job already has that run.
func (l *loader) adder(src chainSource, c *ledger.Chain) func(history.Record) {
	positions, hasEnded := make(map[string][]int), make(map[string]bool)
	for i, j := range c.Jobs {
		for _, name := range l.namesOn(src.host, src.members[i]) {
			positions[name] = append(positions[name], i)
		}
		for _, run := range j.Runs {
			hasEnded[run.ID] = hasEnded[run.ID] || run.Outcome != ""
		}
	}
	return func(record history.Record) {
		if record.Run != nil && hasEnded[record.Run.ID] {
			return
		}
		for _, i := range positions[record.Job()] {
			if l.belongsTo(record, src, src.members[i]) {
				c.Jobs[i].Add(record)
			}
		}
	}
}

// endsSearch reports whether a ledger needs no later records of the same kind as a record after its period. It needs all
// dismissals, the first scheduled success, the first manual success without a firing, and the ranges that begin in the period.
func (l *loader) endsSearch(record history.Record) bool {
	switch run := record.Run; {
	case run != nil && run.Outcome == history.Success && run.Trigger == string(scheduler.TriggerManual):
		return run.Firing.IsZero() || l.skipsManualRuns
	case run != nil:
		return run.Outcome != history.Success || !run.Firing.Before(l.end)
	case record.Missed != nil:
		return !record.Missed.Oldest().Before(l.end)
	case record.Annotation.Kind == history.SkipKind:
		skips := outcome.ReadSkips(record.Node(), []history.Annotation{*record.Annotation})
		return len(skips) > 0 && !cmp.Or(skips[0].First, skips[0].Firing).Before(l.end)
	}
	return false
}

// belongsTo reports whether an archived record of a source's host belongs to the given job.
func (s *snapshot) belongsTo(record history.Record, src chainSource, job *scheduler.JobStatus) bool {
	name := job.Job.Name
	if n := record.Annotation; n != nil && n.Kind != history.SkipKind && (n.Kind == history.HostDismissalKind) != s.perHost(job.Job) {
		return false
	}
	if !s.runs.alone && record.IsOfHostJob() != job.Job.Local && src.host != s.runs.Node {
		return false
	}
	if job.Host != "" || job.Job.Entry != nil || job.Job.Crontab != nil {
		return slices.Contains(job.AllNames(name), record.Job()) && job.Has(name, record)
	}
	recorded := s.cfg.History.JobOf(record)
	return recorded == name || recorded == s.nameOn(src.host, job.Job)
}

// roundAt returns the round of one firing of a chain. It also reads the archive if the firing is before the horizon, as far
// as that is possible.
func (s *snapshot) roundAt(src chainSource, firing time.Time) ledger.Round {
	horizon := s.horizonOf(src)
	c := s.recentChain(src, horizon)
	c.Period = history.Span{First: firing, Last: firing}
	if firing.Before(horizon) {
		if l, err := s.storedLoader(src); err == nil && l.limitTo(c.Period) == nil {
			_, _ = l.load(src, c, func() time.Time { return firing })
		}
	}
	return ledger.Read(c).At(firing)
}
