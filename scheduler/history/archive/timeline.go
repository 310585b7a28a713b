package archive

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Lane is the row of one job in a timeline.
type Lane struct {
	Job   string
	Spans []Span // oldest first
}

// Span is a run or a missed firing, or several of one status that are close to each other.
type Span struct {
	Status   string
	From, To time.Time
	Count    int64
}

// Timeline returns a lane for each job of a query. Jobs with a record other than a success come first, and then those
// with the longest run. Records that are at most gap apart share a span, which bounds the size of a lane.
func (a *Archive) Timeline(q Query, gap time.Duration) ([]Lane, error) {
	var drafts []*laneDraft
	byJob := make(map[string]*laneDraft)
	err := a.eachSample(q, func(s sample) {
		job := s.job
		if byJob[job] == nil {
			byJob[job] = &laneDraft{job: job, spans: make(map[string][]Span)}
			drafts = append(drafts, byJob[job])
		}
		byJob[job].add(s, gap)
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(drafts, notableFirst)
	lanes := make([]Lane, len(drafts))
	for i, d := range drafts {
		lanes[i] = d.lane()
	}
	return lanes, nil
}

// laneDraft collects the samples of one job, newest first.
type laneDraft struct {
	job          string
	spans        map[string][]Span // by status, newest first
	unsuccessful int64
	longest      time.Duration
}

func notableFirst(a, b *laneDraft) int {
	return cmp.Or(cmp.Compare(b.unsuccessful, a.unsuccessful), cmp.Compare(b.longest, a.longest), cmp.Compare(a.job, b.job))
}

func (d *laneDraft) add(s sample, gap time.Duration) {
	took, _ := s.duration()
	span := Span{Status: s.head.Status(), From: s.at, To: s.at.Add(took), Count: s.count()}
	d.longest = max(d.longest, took)
	if span.Status != string(history.Success) && !isAside(span.Status) {
		d.unsuccessful += span.Count
	}

	// A long run can overlap several later spans.
	later := d.spans[span.Status]
	for len(later) > 0 {
		next := later[len(later)-1]
		if next.From.Sub(span.To) > gap {
			break
		}
		span.To = timing.Later(span.To, next.To)
		span.Count += next.Count
		later = later[:len(later)-1]
	}
	d.spans[span.Status] = append(later, span)
}

func (d *laneDraft) lane() Lane {
	lane := Lane{Job: d.job}
	for _, spans := range d.spans {
		lane.Spans = append(lane.Spans, spans...)
	}
	slices.SortFunc(lane.Spans, func(a, b Span) int {
		return cmp.Or(a.From.Compare(b.From), cmp.Compare(a.Status, b.Status))
	})
	return lane
}
