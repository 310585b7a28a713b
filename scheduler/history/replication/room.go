package replication

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// Each message and each page repeats the decisions on pauses, silences and planned periods, and a page may be small. A node
// that misses a decision acts on the older one, so an ended silence or a withdrawn period needs its room until it would
// have expired. A new decision is accepted only if all decisions still fit, also after they have been withdrawn.

const (
	// maxDecisions is how many silences and planned periods can be stored, including those that were ended early.
	maxDecisions = 400
	// endingGrowth is how many bytes a decision gains at most when it is ended.
	endingGrowth = 64
)

const fullText = "pauses, silences and planned periods share their room, and a withdrawn period keeps its room until its original end"

// stateRoom returns the bytes that all decisions may take in a message of limit bytes. It exceeds acceptedRoom, because two
// nodes may accept decisions at the same time.
func stateRoom(limit int) int    { return limit * 11 / 12 }
func acceptedRoom(limit int) int { return limit * 7 / 8 }

// load is the room that silences and planned periods need.
type load struct{ count, bytes int }

// loadOf returns the load of the stored silences and planned periods. If owns is not nil, only the decisions on its jobs count.
func loadOf(db *history.DB, owns func(pattern string) bool) (l load) {
	for _, s := range db.Silences().All() {
		if owns == nil || owns(s.Match) {
			l = l.with(s)
		}
	}
	for _, p := range bindingPeriods(db) {
		if owns == nil || owns(p.Match) {
			l = l.with(p)
		}
	}
	return l
}

func (l load) with(decision any) load {
	return load{l.count + 1, l.bytes + size(decision) + endingGrowth}
}

// bindingPeriods returns the decisions on planned periods that every node must know.
func bindingPeriods(db *history.DB) []history.PlannedPeriod {
	now := time.Now()
	return slices.DeleteFunc(db.Planned().All(), func(p history.PlannedPeriod) bool { return !p.IsBinding(now) })
}

// hasRoomFor reports whether a further silence or planned period fits. owns is as in Replicator.Pause.
func (r *Replicator) hasRoomFor(decision any, owns func(pattern string) bool) bool {
	limit := r.stateLimit()
	all := loadOf(r.cfg.History, nil).with(decision)
	if all.count > maxDecisions || all.bytes > min(limit/2, acceptedRoom(limit)-r.pauses.activeSize()) {
		return false
	}
	own := loadOf(r.cfg.History, owns).with(decision)
	return owns == nil || own.count <= maxDecisions/limitedShare && own.bytes <= limit/2/limitedShare
}

// withDecisions returns the pauses, silences and planned periods for a message of limit bytes. Active pauses take precedence, because a lost pause
// would start jobs. Pauses that are over get the room that is left.
func (s *pauses) withDecisions(limit int) ([]history.ClusterPause, []history.Silence, []history.PlannedPeriod) {
	room := stateRoom(limit) - min(s.activeSize(), limit*3/4)
	silences := s.db.Silences().All()
	pastPausesRoom := min(limit/6, room-size(silences))
	planned := truncate(s.db.Planned().All(), min(room, max(size(bindingPeriods(s.db)), pastPausesRoom)))
	silences = truncate(silences, room-size(planned))
	return s.within(limit, stateRoom(limit)-size(planned)-size(silences)), silences, planned
}
