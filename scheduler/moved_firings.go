package scheduler

import (
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// MovesSince implements core.Movable. The checksum of the old timetable shows which workingDay
// direction that timetable had.
func (f firings) MovesSince(old core.Timetable) core.Moves {
	for _, direction := range []schedule.Direction{"", schedule.PreviousWorkingDay, schedule.NextWorkingDay} {
		before := f.Schedule.OnWorkingDays(direction)
		neitherMoves := before.Direction() == "" && f.Schedule.Direction() == ""
		if neitherMoves || !old.SameExceptForDates(timetableSum(before, f.zone)) {
			continue
		}
		if known, ok := old.Schedule.(firings); ok {
			before = known.Schedule
		}
		return func(idleSince, decided, next, instant core.Time) ([]core.Firings, []core.Firings) {
			position := schedule.Position{Schedule: before, Decided: decided.UTC(), Next: next.UTC(), IdleSince: idleSince.UTC()}
			repeated, passed := f.Schedule.Displaced(position, time.UnixMilli(int64(instant)), f.Location)
			return lists.Map(repeated, firingsIn), lists.Map(passed, firingsIn)
		}
	}
	return nil
}

func firingsIn(p schedule.Period) core.Firings {
	return core.Firings{First: core.TimeOf(p.First), Last: core.TimeOf(p.Last), Count: p.Count}
}
