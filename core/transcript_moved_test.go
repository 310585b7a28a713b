package core

// movedHours is a schedule whose firings are shifted, as "workingDay" shifts them by days.
type movedHours struct {
	hours
	by Time
}

func (m movedHours) Next(after Time) Time         { return m.hours.Next(after-m.by) + m.by }
func (m movedHours) Prev(upTo Time) Time          { return m.hours.Prev(upTo-m.by) + m.by }
func (m movedHours) Count(after, upTo Time) int64 { return m.hours.Count(after-m.by, upTo-m.by) }

// timetable has the shift in the half of the checksum that belongs to the dates.
func (m movedHours) timetable() Timetable {
	return Timetable{m, uint64(m.by)<<32 | (1 + uint64(m.hours))}
}

func (m movedHours) MovesSince(old Timetable) Moves {
	if !m.timetable().SameExceptForDates(old.Sum) {
		return nil
	}
	oldBy := Time(int32(old.Sum >> 32))
	between := func(after, upTo Time) []Firings {
		if span := firingsBetween(m, after, upTo); !span.isEmpty() {
			return []Firings{{span, span.count(m)}}
		}
		return nil
	}
	return func(idleSince, decided, _, instant Time) (repeated, passed []Firings) {
		lastDecided := m.hours.Prev(decided-oldBy) + m.by
		lastRun := lastDecided
		if idleSince != 0 {
			lastRun = m.hours.Prev(idleSince-1-oldBy) + m.by
		}
		return between(instant, lastRun), between(lastDecided, instant)
	}
}
