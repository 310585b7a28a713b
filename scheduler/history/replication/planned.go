package replication

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Planned periods are replicated like silences, in their own part of each message.

const (
	// maxPlanned is how many periods can be planned at a time. On small pages, their size is the tighter limit.
	maxPlanned = 100
	// The periods that are not over may take one plannedShare of a message.
	plannedShare = 8
)

// ErrTooManyPeriods means that a further planned period could not be shared with all nodes.
var ErrTooManyPeriods = errors.New("there is no room for another planned period")

// SharedPeriod says how far a decision on a planned period has been replicated.
type SharedPeriod struct {
	Decision  history.PlannedPeriod
	Acked     []string // the processes that have applied the decision
	DiskError error    // why this node could not store the decision; it is in effect nevertheless
}

// IsOn reports whether a page of this node contains the decision.
func (s *SharedPeriod) IsOn(page []byte) bool {
	text, err := json.Marshal(s.Decision)
	return err == nil && bytes.Contains(page, text)
}

// Plan plans, shortens or withdraws a period on all nodes; see history.Planned.Set. Unreachable nodes follow when they
// reconnect. The only error is ErrTooManyPeriods. owns is as in Pause.
func (r *Replicator) Plan(ctx context.Context, period history.PlannedPeriod, owns func(pattern string) bool) (SharedPeriod, error) {
	shared, err := r.decidePeriod(period, owns)
	if err != nil {
		return shared, err
	}
	r.plannedChanged()
	shared.Acked = r.tellAll(ctx, message{Planned: []history.PlannedPeriod{shared.Decision}}, func(out reply) bool { return out.MergedPlanned })
	return shared, nil
}

// decidePeriod stores a decision if it is within the limits. Ending a period is always possible.
func (r *Replicator) decidePeriod(period history.PlannedPeriod, owns func(pattern string) bool) (shared SharedPeriod, err error) {
	r.pauses.deciding.Lock()
	defer r.pauses.deciding.Unlock()
	db := r.cfg.History.Planned()
	if !period.IsOver(time.Now()) {
		isReplaced := func(p history.PlannedPeriod) bool { return p.SameSubject(period) && p.From.Equal(period.From) }
		stored := period
		stored.At, stored.KeepUntil, stored.Revision = period.From, period.Until, uint64(max(0, period.From.UnixMilli())) // for their size
		if err := checkPlannedLimits(append(slices.DeleteFunc(db.Open(), isReplaced), stored), owns, r.stateLimit()); err != nil {
			return shared, err
		}
		if !r.hasRoomFor(stored, owns) {
			return shared, fmt.Errorf("%w: %s", ErrTooManyPeriods, fullText)
		}
	}
	shared.Decision, shared.DiskError = db.Set(period)
	return shared, nil
}

func checkPlannedLimits(open []history.PlannedPeriod, owns func(pattern string) bool, limit int) error {
	room := limit / plannedShare
	if len(open) > maxPlanned || size(open) > room {
		return fmt.Errorf("%w: the limits are %d periods and %d bytes in total", ErrTooManyPeriods, maxPlanned, room)
	}
	if owns == nil {
		return nil
	}
	own := slices.DeleteFunc(open, func(p history.PlannedPeriod) bool { return !owns(p.Match) })
	if len(own) > maxPlanned/limitedShare || size(own) > room/limitedShare {
		return fmt.Errorf("%w for a token that is limited to some jobs", ErrTooManyPeriods)
	}
	return nil
}

// mergePlanned applies the decisions of another node, and passes any change on as mergeSilences does.
func (r *Replicator) mergePlanned(theirs []history.PlannedPeriod) {
	theirs = slices.DeleteFunc(theirs, malformedPeriod)
	if len(theirs) > 0 && r.cfg.History.Planned().Merge(theirs) {
		r.plannedChanged()
	}
}

func (r *Replicator) plannedChanged() {
	r.cfg.Paused(nil)
	r.page.hurry()
	r.remindAll()
}

func malformedPeriod(p history.PlannedPeriod) bool {
	return !election.Printable(p.Match+p.Node, 2*maxName) || len(p.Kind)+len(p.Note)+len(p.By)+len(p.EntryID) > maxText
}
