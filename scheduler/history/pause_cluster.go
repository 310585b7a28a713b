package history

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"
)

// ClusterPause is the newest decision on whether a job is paused on all nodes.
type ClusterPause struct {
	Pause
	// Revision orders the decisions; see revisionAt.
	Revision uint64 `json:"revision"`
	Over     bool   `json:"over,omitempty"`
	// Earlier has up to earlierKept decisions that this one replaced, oldest first. A node that was away
	// learns from them which firings must not be caught up.
	Earlier []decision `json:"earlier,omitempty"`
}

// earlierKept bounds ClusterPause.Earlier. Each entry takes about 25 bytes of a message.
const earlierKept = 16

// decision is the time of a pause or a resume in Unix milliseconds, and the length of the pause in
// milliseconds; 0 for a resume.
type decision [2]int64

func (p ClusterPause) decision() decision {
	if p.Over {
		return decision{p.Since.UnixMilli(), 0}
	}
	return decision{p.Since.UnixMilli(), p.Period().Last.UnixMilli() + 1 - p.Since.UnixMilli()}
}

func (p ClusterPause) decisions() []decision { return append(slices.Clip(p.Earlier), p.decision()) }

// resumedAfter reports whether a job was resumed after an instant. A resume exempts the job from earlier pattern
// pauses.
func (p ClusterPause) resumedAfter(at time.Time) bool {
	if p.Over && p.Since.After(at) {
		return true
	}
	isLaterResume := func(d decision) bool { return d[1] == 0 && d[0] > at.UnixMilli() }
	return slices.ContainsFunc(p.Earlier, isLaterResume)
}

// replacing returns p with the decisions of an older record added to Earlier.
func (p ClusterPause) replacing(old ClusterPause) ClusterPause {
	all := slices.DeleteFunc(slices.Concat(p.Earlier, old.decisions()), func(d decision) bool { return d == p.decision() })
	slices.SortFunc(all, func(a, b decision) int { return slices.Compare(a[:], b[:]) })
	p.Earlier = tail(slices.Compact(all), earlierKept)
	return p
}

// appendPeriods appends the periods in which the decisions of p paused a job. Each pause ends with the next
// decision of p, or with a resume in own, which lists the decisions on the job itself.
func (p ClusterPause) appendPeriods(periods []Span, own []decision) []Span {
	all := p.decisions()
	for i, d := range all {
		since, until := d[0], d[0]+d[1]
		for _, next := range all[i+1:] {
			until = min(until, next[0])
		}
		for _, resume := range own {
			if resume[1] == 0 && resume[0] > since {
				until = min(until, resume[0])
			}
		}
		if until > since {
			first := time.UnixMilli(since + 1).Add(-1).UTC()
			last := time.UnixMilli(until).Add(-1).UTC()
			periods = append(periods, Span{first, last})
		}
	}
	return periods
}

// Periods returns the periods in which a job was or is paused on all nodes, by name or by a pattern.
// They are in no order and may overlap. Planned pauses are included once they have begun.
func (s *Pauses) Periods(job string) []Span { return s.PeriodsWith(job, s.LabelsOf(job)) }

// PeriodsWith is Periods for a job that may belong to a different host.
func (s *Pauses) PeriodsWith(job string, labels map[string]string) (periods []Span) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	var own []decision
	if p, ok := s.cluster[job]; ok {
		own = p.decisions()
		if !s.isForOtherJob(&p) {
			periods = p.appendPeriods(periods, nil)
		}
	}
	for _, p := range s.indirectPauses(job, labels) {
		periods = p.appendPeriods(periods, own)
	}
	return periods
}

// compare orders the decisions on one job in the same way on all nodes.
func (p ClusterPause) compare(q ClusterPause) int {
	return cmp.Or(cmp.Compare(p.Revision, q.Revision), p.Since.Compare(q.Since), p.Until.Compare(q.Until),
		cmp.Compare(p.By+"\x00"+p.Note, q.By+"\x00"+q.Note))
}

// index keeps the newest decision on a pause.
func (s *Pauses) index(p ClusterPause) {
	s.cluster[p.key()] = p
	if !p.Pattern {
		return
	}
	s.patterns = slices.DeleteFunc(s.patterns, func(q ClusterPause) bool { return q.Job == p.Job })
	s.patterns = append(s.patterns, p)
}

// pauseSyncWait is how long SetEverywhere waits for the disk.
const pauseSyncWait = 2 * time.Second

// SetEverywhere pauses or resumes a job on all nodes, and waits for the disk. It returns the decision, which the caller
// must send to the other nodes. After a *NotStoredError, the decision is in effect nevertheless.
func (s *Pauses) SetEverywhere(pause Pause, over bool) (ClusterPause, error) {
	pause.Everywhere = true
	var p ClusterPause
	err := s.change(func() {
		pause = s.currentEntries().resolve(pause)
		known, ok := s.cluster[pause.key()]
		p = ClusterPause{Pause: pause, Revision: revisionAt(pause.Since, known.Revision), Over: over}
		if ok {
			p = p.replacing(known)
		}
		s.apply(p)
	})
	if err != nil {
		return p, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), pauseSyncWait)
	defer cancel()
	if err := s.flush(ctx); err != nil {
		return p, &NotStoredError{err}
	}
	return p, nil
}

// Merge applies the decisions of other nodes, and returns the decisions that have newly taken effect.
func (s *Pauses) Merge(pauses []ClusterPause) (news []ClusterPause) {
	_ = s.change(func() {
		for _, p := range pauses {
			p.Pause = s.currentEntries().resolve(p.Pause)
			p.Earlier = tail(p.Earlier, earlierKept)
			known, isKnown := s.cluster[p.key()]
			isNews := !isKnown && !s.obsolete(p)
			if isKnown {
				p, isNews = newerOf(known, p)
			}
			if isNews || isKnown && !slices.Equal(p.Earlier, known.Earlier) {
				s.apply(p)
			}
			if isNews {
				news = append(news, p)
			}
		}
	})
	return news
}

func (s *Pauses) apply(p ClusterPause) {
	s.store(p)
	s.passToPresentName(p)
}

func (s *Pauses) store(p ClusterPause) {
	s.index(p)
	s.touch(AllNodes, AllJobs)
	s.writer.put(clusterKey(kindPause, p.key()), &p)
	resumesOneJob := p.Over && !p.Pattern
	if own, here := s.own[p.Job]; here && resumesOneJob && !own.Since.After(p.Since) {
		s.end(p.Job, p.Since)
	}
}

// Cluster returns the newest cluster-wide decision on each job and pattern, unless Prune has dropped the decision.
func (s *Pauses) Cluster() []ClusterPause {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.SortedFunc(maps.Values(s.cluster), func(a, b ClusterPause) int { return strings.Compare(a.key(), b.key()) })
}

// InForce returns the pauses of Cluster that have not ended.
func (s *Pauses) InForce() (pauses []Pause) {
	for _, p := range s.Cluster() {
		if !p.Over && p.Active(s.now()) {
			pauses = append(pauses, p.Pause)
		}
	}
	return pauses
}
