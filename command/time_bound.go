package command

import "time"

// clockMargin is the margin for comparing times from the clocks of different machines.
const clockMargin = time.Minute

// bound is one end of a range of firings: an instant, or a whole day in the zone of a job. It is zero if its
// option was not given.
type bound struct {
	time.Time
	day bool // only its date counts
}

// option returns the arguments that give the bound to an option, or none if the bound is zero.
func (b bound) option(name string) []string {
	switch {
	case b.IsZero():
		return nil
	case b.day:
		return []string{name, b.Format(time.DateOnly)}
	}
	return []string{name, b.Format(time.RFC3339)}
}

// first returns the first instant of the bound in a zone.
func (b bound) first(zone *time.Location) time.Time {
	if !b.day {
		return b.Time
	}
	at := time.Date(b.Year(), b.Month(), b.Day(), 0, 0, 0, 0, zone)
	// A clock change may skip or repeat midnight.
	switch start, end := at.ZoneBounds(); {
	case at.Day() != b.Day():
		return end
	case at.Sub(start) < 3*time.Hour && start.Add(-time.Second).Day() == b.Day():
		before := start.Add(-time.Second)
		_, offset := before.Zone()
		return time.Date(b.Year(), b.Month(), b.Day(), 0, 0, 0, 0, time.FixedZone("", offset))
	}
	return at
}

// last returns the last instant of the bound in a zone.
func (b bound) last(zone *time.Location) time.Time {
	if !b.day {
		return b.Time
	}
	return bound{b.AddDate(0, 0, 1), true}.first(zone).Add(-time.Nanosecond)
}

// exclusive converts the bound to an exclusive start of a range. If the bound is an instant, the range excludes that
// instant. If the bound is a day, the range includes the whole day.
func (b bound) exclusive(zone *time.Location) time.Time {
	if !b.day {
		return b.Time
	}
	return b.first(zone).Add(-time.Nanosecond)
}
