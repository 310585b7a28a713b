package confine

import (
	"time"

	"golang.org/x/time/rate"

	"github.com/yacron2/yacron2/scheduler/history"
)

// The history and the archive divide their room by the number of records, so large records need quotas of their own.
const (
	// The texts and the output of a record count as details if they exceed briefRecord bytes together.
	detailsPerDay, detailsBurst = 1 << 20, 16 << 20
	briefRecord                 = 2 << 10
	// Beyond the quota for details, a record keeps this much.
	briefText, briefLines = 250, 5

	// These apply to actions, and again to schedules. The archive prunes such annotations after the runs of all jobs.
	annotationsPerDay, annotationsBurst = 512 << 10, 2 << 20
	annotationOverhead                  = 200 // bytes that an annotation takes besides its ID and its data
)

func perDay(bytes, burst int) *rate.Limiter {
	return rate.NewLimiter(rate.Limit(float64(bytes)/(24*time.Hour).Seconds()), burst)
}

// withinStorage applies the quotas for stored bytes. It shortens runs and missed firings, but never omits them.
func (s *sender) withinStorage(entries []history.Entry) (kept []history.Entry) {
	for _, e := range entries {
		if e.Annotation != nil && !s.hasRoomForAnnotation(e.Annotation) {
			continue
		}
		if size := detailSize(e); size > briefRecord && !s.details.AllowN(time.Now(), size) {
			abridge(&e)
		}
		kept = append(kept, e)
	}
	return kept
}

func (s *sender) hasRoomForAnnotation(n *history.Annotation) bool {
	quota, what := s.schedules, "schedules"
	switch {
	case n.Job != "", n.Kind == history.SelfReportKind: // A self-report replaces the previous one, and is not archived.
		return true
	case n.Kind == "action":
		quota, what = s.actions, "actions"
	}
	room := quota.AllowN(time.Now(), annotationOverhead+len(n.ID)+len(n.Data))
	if !room {
		_ = s.exceeded("records more than %d KiB of %s a day, so some are stored only on that worker", annotationsPerDay>>10, what)
	}
	return room
}

// detailsOf returns the free texts of a run or a missed firing.
func detailsOf(e history.Entry) (texts []*string) {
	if e.Missed != nil {
		texts = append(texts, &e.Missed.Reason)
	}
	if e.Run != nil {
		texts = append(texts, &e.Run.FailReason, &e.Run.By, &e.Run.Key, &e.Run.FirstErrors, &e.Run.ErrorLine)
		for i := range e.Run.Notes {
			texts = append(texts, &e.Run.Notes[i])
		}
	}
	for i := range e.Output {
		texts = append(texts, &e.Output[i].Text, &e.Output[i].Stream)
	}
	return texts
}

func detailSize(e history.Entry) (size int) {
	for _, text := range detailsOf(e) {
		size += len(*text)
	}
	return size
}

// abridge keeps the beginning of each text, the first note of a run and its last lines of output.
func abridge(e *history.Entry) {
	if e.Run != nil {
		e.Run.Notes = e.Run.Notes[:min(len(e.Run.Notes), 1)]
	}
	e.Output = e.Output[max(0, len(e.Output)-briefLines):]
	for _, text := range detailsOf(*e) {
		*text = cut(*text, briefText)
	}
}
