package history

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/timing"
)

// ErrTooManyPauses means that no further pause can be shared with all nodes.
var ErrTooManyPauses = errors.New("too many jobs are paused on all nodes")

// Span is a period that includes both of its ends.
type Span struct {
	First time.Time `json:"first"`
	Last  time.Time `json:"last"`
}

// Pause keeps a job from firing until the job is resumed or the pause expires. A pause is not part of the
// configuration. It survives restarts if the DB has a file.
type Pause struct {
	Job   string    `json:"job"`
	Since time.Time `json:"since"`
	Until time.Time `json:"until,omitzero"` // zero: until resumed
	Note  string    `json:"note,omitempty"` // the reason
	By    string    `json:"by,omitempty"`   // who, if known
	// Everywhere is set if the pause applies to all nodes of the cluster.
	Everywhere bool `json:"everywhere,omitempty"`
	// Pattern is set if Job is the text of a jobset.Target. The pause then applies to all matching jobs.
	Pattern bool `json:"pattern,omitempty"`
	// Pauses sets these for an entry of a crontab among the configuration files. They are as in CrontabEntry.
	EntryID  string `json:"entry,omitempty"`
	Position string `json:"position,omitempty"`
}

// key distinguishes the job "a*" from the pattern "a*".
func (p Pause) key() string {
	if p.Pattern {
		return "\x00" + p.Job
	}
	return p.Job
}

// endsAfter reports whether p ends later than q.
func (p Pause) endsAfter(q Pause) bool {
	return !q.Until.IsZero() && (p.Until.IsZero() || p.Until.After(q.Until))
}

// Active reports whether the pause is in force.
func (p Pause) Active(now time.Time) bool {
	return p.Job != "" && (p.Until.IsZero() || now.Before(p.Until))
}

// Period returns the first and the last instant at which the pause is in force, unless it is resumed.
func (p Pause) Period() Span {
	if p.Until.IsZero() {
		return Span{p.Since, p.Since.AddDate(1000, 0, 0)}
	}
	return Span{p.Since, p.Until.Add(-1)}
}

// Pauses holds this node's own pauses and the cluster-wide pauses.
type Pauses struct {
	*changes
	own      map[string]Pause
	ended    map[string][]Span            // see Ended
	cluster  map[string]ClusterPause      // by Pause.key
	patterns []ClusterPause               // the entries of cluster that are patterns
	jobs     []string                     // sorted, from the last Prune
	prunedTo time.Time                    // zero before the first Prune
	machine  nameIndex                    // the entries of the machine's crontabs
	labels   map[string]map[string]string // see SetLabels
	lastEdit CrontabEdit
	planned  *decisionList[PlannedPeriod] // see Planned; never changed in place
}

// pauseKept is how long the ended pauses of a removed job are kept. It equals the maximum length of a pause, so a
// resume is remembered until the pauses that it ended would have expired.
const pauseKept = 30 * 24 * time.Hour

// Prune drops the pauses that ended long ago and concern none of the given jobs. The pauses of existing jobs are kept,
// because a backlog can be of any age. Merge then ignores the dropped pauses, since other nodes may still send them.
func (s *Pauses) Prune(jobs []string) {
	jobs = slices.Sorted(slices.Values(jobs))
	_ = s.change(func() {
		s.jobs = jobs
		s.prunedTo = s.now().Add(-pauseKept)
		for job, p := range s.own {
			if s.obsolete(ClusterPause{Pause: p}) {
				delete(s.own, job)
				s.writer.delete(key{bucketPauses, job})
			}
		}
		for job, spans := range s.ended {
			endedRecently := slices.ContainsFunc(spans, func(span Span) bool { return span.Last.After(s.prunedTo) })
			if !endedRecently && !s.concernsJobs(Pause{Job: job}) {
				delete(s.ended, job)
				s.writer.delete(key{bucketEndedPauses, job})
			}
		}
		for name, p := range s.cluster {
			if s.obsolete(p) {
				delete(s.cluster, name)
				s.writer.delete(clusterKey(kindPause, name))
			}
		}
		s.patterns = slices.DeleteFunc(s.patterns, s.obsolete)
	})
}

// obsolete reports whether the last Prune applies to a pause; mu is held.
func (s *Pauses) obsolete(p ClusterPause) bool {
	end := p.Period().Last
	if p.Over {
		end = p.Since
	}
	return end.Before(s.prunedTo) && !s.concernsJobs(p.Pause)
}

func (s *Pauses) concernsJobs(p Pause) bool {
	if p.Pattern {
		target := jobset.TargetOf(p.Job)
		return slices.ContainsFunc(s.jobs, func(job string) bool { return target.Matches(job, s.labels[job]) })
	}
	_, found := slices.BinarySearch(s.jobs, p.Job)
	return found
}

// Set pauses a job, replacing an earlier pause, and waits for the disk. After a write error the pause
// is in effect, but may not survive a restart.
func (s *Pauses) Set(pause Pause) error {
	err := s.change(func() {
		pause = s.currentEntries().resolve(pause)
		s.end(pause.Job, pause.Since)
		s.own[pause.Job] = pause
		s.writer.put(key{bucketPauses, pause.Job}, pause)
	})
	return cmp.Or(err, s.flush(context.Background()))
}

// Clear ends the pause of a job, reports whether there was one, and waits for the disk. After a write
// error the pause has ended, but may return after a restart.
func (s *Pauses) Clear(job string, now time.Time) (found bool, err error) {
	err = s.change(func() { found = s.end(job, now) })
	if found {
		err = s.flush(context.Background())
	}
	return found, err
}

// end ends this node's pause of a job, and reports whether there was one; mu is held.
func (s *Pauses) end(job string, at time.Time) bool {
	s.touch(AllNodes, job)
	p, found := s.own[job]
	if !found {
		return false
	}
	delete(s.own, job)
	s.writer.delete(key{bucketPauses, job})
	if at.After(p.Since) {
		period := Span{p.Since, timing.Earlier(p.Period().Last, at)}
		s.ended[job] = tail(append(slices.Clip(s.ended[job]), period), earlierKept)
		s.writer.put(key{bucketEndedPauses, job}, s.ended[job])
	}
	return true
}

// Ended returns the periods of this node's last 16 pauses of a job that were resumed or replaced. The scheduler may
// decide on the firings in these periods much later. The result must not be changed.
func (s *Pauses) Ended(job string) []Span {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.ended[job]
}

// of implements DB.Pause.
func (s *Pauses) of(job string) (Pause, bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.current(job)
}

// current is of while mu is held.
func (s *Pauses) current(job string) (Pause, bool) {
	p, ok := s.own[job]
	if len(s.cluster)+len(s.planned.items) == 0 || ok && p.Active(s.now()) {
		return p, ok
	}
	if shared, found := s.everywhere(job, s.labels[job]); found {
		return shared, true
	}
	return p, ok
}

// everywhere returns the cluster-wide pause of a job, which may have expired; mu is held.
func (s *Pauses) everywhere(job string, labels map[string]string) (p Pause, ok bool) {
	for _, q := range s.allEverywhere(job, labels) {
		if !ok || !p.Active(s.now()) || q.endsAfter(p) {
			p, ok = q, true
		}
	}
	return p, ok
}

// allEverywhere returns the cluster-wide pauses of a job. Only the first one may have expired; mu is held.
func (s *Pauses) allEverywhere(job string, labels map[string]string) (all []Pause) {
	own, decided := s.cluster[job]
	if decided && !own.Over && !s.isForOtherJob(&own) {
		all = append(all, own.Pause)
	}
	for _, p := range s.indirectPauses(job, labels) {
		if !p.Over && p.Active(s.now()) && !own.resumedAfter(p.Since) {
			all = append(all, p.Pause)
		}
	}
	return all
}

// indirectPauses returns the cluster-wide pauses that cover a job without being stored under its name: patterns and planned
// pauses. A resume of the job exempts it from those that began earlier; mu is held.
func (s *Pauses) indirectPauses(job string, labels map[string]string) []ClusterPause {
	found := s.begunPauses(job, labels)
	for _, p := range s.patterns {
		if s.covers(p.Job, job, labels, p.Since) {
			found = append(found, p)
		}
	}
	return found
}
