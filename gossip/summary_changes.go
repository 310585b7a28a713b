package gossip

import (
	"encoding/json"
	"maps"
	"math"
	"reflect"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timing"
)

// The summaries of many jobs would make up most of an idle node's traffic, and would delay the exchanges on a slow link.
// A node with more than maxInlineSummaries jobs, or a confined worker, therefore omits the summaries from its state. In
// each round, its peers ask for the summaries that have changed.
const maxInlineSummaries = 16

// countdownTolerance is how many seconds a countdown may deviate from its expected value and still count as unchanged.
const countdownTolerance = 0.5

// summaryChanges answers a request of typeSummaries.
type summaryChanges struct {
	Version   uint64          `json:"version"`           // for the next request
	Partial   bool            `json:"partial,omitempty"` // the jobs that are not listed are unchanged
	Jobs      json.RawMessage `json:"jobs,omitempty"`
	Truncated bool            `json:"truncated,omitempty"`
}

// compareWith numbers a new snapshot, and records which jobs have changed since the previous snapshot.
func (s *snapshot) compareWith(previous *snapshot) {
	s.version = previous.version + 1
	s.changedIn = make(map[string]uint64, len(s.jobs))
	s.removedIn = previous.removedIn
	for name := range previous.jobs {
		if _, kept := s.jobs[name]; !kept {
			s.removedIn = s.version
		}
	}
	for name, job := range s.jobs {
		s.changedIn[name] = s.version
		if before, found := previous.jobs[name]; found && sameSummary(before, job, s.at.Sub(previous.at)) {
			s.changedIn[name] = previous.changedIn[name]
		}
	}
}

// sameSummary reports whether two summaries differ only by the time that has passed between them.
func sameSummary(before, after api.JobSummary, passed time.Duration) bool {
	if before.ScheduledIn != nil && after.ScheduledIn != nil {
		expected := *before.ScheduledIn - passed.Seconds()
		if math.Abs(*after.ScheduledIn-expected) > countdownTolerance {
			return false
		}
		before.ScheduledIn = after.ScheduledIn
	}
	return reflect.DeepEqual(before, after)
}

// changesSince returns what a peer with the given version is missing. Version 0 asks for all jobs.
func (s *snapshot) changesSince(version uint64) *summaryChanges {
	c := &summaryChanges{Version: s.version, Partial: version > 0 && version >= s.removedIn, Truncated: s.truncated}
	jobs := maps.Clone(s.jobs)
	if c.Partial {
		maps.DeleteFunc(jobs, func(name string, _ api.JobSummary) bool { return s.changedIn[name] <= version })
	}
	if len(jobs) > 0 || !c.Partial {
		c.Jobs, _ = json.Marshal(jobs) // cannot fail after validSummaries
	}
	if len(c.Jobs) > maxStateBytes {
		return &summaryChanges{Truncated: true}
	}
	return c
}

// peerSummaries holds the job summaries of a peer.
type peerSummaries struct {
	jobs      json.RawMessage // for decodeSummaries; they are rarely displayed
	truncated bool
	encoded   time.Time // the countdowns in jobs start at this time
	confirmed time.Time // when the summaries were last known to be current
}

// at returns the summaries with their countdowns as of now, or nil if the peer has not reported any.
func (p peerSummaries) at(now time.Time) map[string]api.JobSummary {
	return aged(decodeSummaries(p.jobs), now.Sub(p.encoded))
}

// with returns the summaries after a peer's answer.
func (p peerSummaries) with(c *summaryChanges, now time.Time) peerSummaries {
	next := peerSummaries{jobs: c.Jobs, truncated: c.Truncated, encoded: now, confirmed: now}
	switch {
	case !c.Partial:
	case c.Jobs == nil:
		next.jobs = p.jobs
		next.encoded = p.encoded
	default:
		jobs := make(map[string]api.JobSummary)
		maps.Copy(jobs, p.at(now))
		maps.Copy(jobs, decodeSummaries(c.Jobs))
		jobs, _ = capSummaries(jobs)
		next.jobs, _ = json.Marshal(jobs) // cannot fail after decodeSummaries
	}
	return next
}

// fetchSummaries updates the peer's summaries in the background. After a failure, the next round tries again.
func (l *link) fetchSummaries(s *session) {
	if s.summarizing.Swap(true) {
		return // already in progress
	}
	s.wg.Go(func() {
		defer s.summarizing.Store(false)
		q := &request{Type: typeSummaries, Version: s.summariesVersion}
		r, err := s.ask(s.ctx, q)
		// The peer refuses requests until it has connected to this node too.
		if err == nil && r.Answer != nil && timing.Sleep(s.ctx, bindTimeout) == nil {
			r, err = s.ask(s.ctx, q)
		}
		if err != nil || r.Summaries == nil || len(r.Summaries.Jobs) > maxStateBytes {
			return
		}
		s.summariesVersion = r.Summaries.Version
		known := l.m.table.read(l.row).summaries
		l.m.table.setSummaries(l.row, known.with(r.Summaries, time.Now()))
	})
}

func (t *table) setSummaries(r *row, summaries peerSummaries) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r.summaries = summaries
}
