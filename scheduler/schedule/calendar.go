package schedule

import (
	"math/bits"
	"time"

	"github.com/robfig/cron/v3"
)

const (
	firstYear = 1970
	lastYear  = 2099

	secondsPerDay = 24 * 60 * 60

	// slack exceeds every UTC offset and every difference between two offsets.
	slack = 2 * secondsPerDay

	// The range of civil times; see calendar.
	firstCivil = 0
	endCivil   = 4102444800 // 2100-01-01

	// Instants outside [earliest, latest) can't be firings in any zone.
	earliest = firstCivil - slack
	latest   = endCivil + slack
)

// calendar is a schedule without a clock: the set of civil (wall clock) times that
// match. Civil times are seconds since 1970 as if the wall clock were UTC.
type calendar struct {
	// The plain values of each field, as robfig/cron expands them: bit n stands for value n.
	// Its Next lacks the forms and the rules for clock changes of this package.
	values cron.SpecSchedule
	years  yearSet

	// Days of the month counted from its end or moved to a working day.
	fromEnd     uint32 // bit n: n days before the last day
	nearWeekday uint32 // bit n: the weekday nearest to day n
	lastWeekday bool   // the last Monday to Friday

	// Days of the week within the month; bit d stands for weekday d.
	nth     [6]uint8 // nth[n]: only the n-th of the month, n from 1
	lastDow uint8    // only the last of the month

	either bool // one matching day field is enough

	move *move // nil if the matching days are those that the fields name
}

// yearSet holds years; bit 0 of the first word is firstYear.
type yearSet [3]uint64

// add adds every step-th year of a range.
func (y *yearSet) add(from, to, step int) {
	for i := from - firstYear; i <= to-firstYear; i += step {
		y[i/64] |= 1 << (i % 64)
	}
}

func (y *yearSet) has(year int) bool {
	i := year - firstYear
	return i >= 0 && i <= lastYear-firstYear && y[i/64]&(1<<(i%64)) != 0
}

const (
	allHours   = 1<<24 - 1
	allSixty   = 1<<60 - 1
	allDays    = 1<<32 - 2
	allMonths  = 1<<13 - 2
	allWeekday = 1<<7 - 1
)

// next returns the first matching civil time at or after w.
func (c *calendar) next(w int64) (int64, bool) {
	w = min(max(w, firstCivil), endCivil)
	y, m, d := date(w)
	days := c.days(y, m)
	if t, ok := c.nextTime(w % secondsPerDay); ok && days&(1<<d) != 0 {
		return w - w%secondsPerDay + t, true
	}
	for days &^= 1<<(d+1) - 1; days == 0; days = c.days(y, m) {
		if m++; m > time.December || c.move == nil && !c.years.has(y) {
			y, m = y+1, time.January
		}
		if y > lastYear {
			return 0, false
		}
	}
	t, _ := c.nextTime(0) // no field is empty
	return civil(y, m, bits.TrailingZeros32(days)) + t, true
}

// matches reports whether the civil time w matches.
func (c *calendar) matches(w int64) bool {
	t, ok := c.nextTime(w - dayOf(w)*secondsPerDay)
	return ok && t == w%secondsPerDay && c.matchesDay(w)
}

func (c *calendar) matchesDay(w int64) bool {
	y, m, d := date(w)
	return c.days(y, m)&(1<<d) != 0
}

// any reports whether a civil time in [from, to) matches.
func (c *calendar) any(from, to int64) bool {
	at, ok := c.next(from)
	return ok && at < to
}

// count returns how many civil times in [from, to) match. It takes one step for each month.
func (c *calendar) count(from, to int64) int64 {
	from, to = max(from, firstCivil), min(to, endCivil)
	if from >= to {
		return 0
	}
	// Count from midnight to midnight, then correct both ends.
	days := 0
	for day, end := dayOf(from), dayOf(to); day < end; {
		y, m, d := date(day * secondsPerDay)
		n := min(int64(daysIn(y, m)-d+1), end-day)
		days += bits.OnesCount32(c.days(y, m) >> d & (1<<n - 1))
		day += n
	}
	v := &c.values
	perDay := bits.OnesCount64(v.Hour) * bits.OnesCount64(v.Minute) * bits.OnesCount64(v.Second)
	return int64(days)*int64(perDay) - c.sinceMidnight(from) + c.sinceMidnight(to)
}

// days returns the matching days of a month; bit d stands for day d.
func (c *calendar) days(y int, m time.Month) uint32 {
	if c.move != nil {
		return c.move.days(c, y, m)
	}
	return c.namedDays(y, m)
}

// namedDays is like days, but before any move to a working day.
func (c *calendar) namedDays(y int, m time.Month) uint32 {
	if !c.years.has(y) || c.values.Month&(1<<m) == 0 {
		return 0
	}
	first, length := int(time.Date(y, m, 1, 0, 0, 0, 0, time.UTC).Weekday()), daysIn(y, m)
	inMonth := uint32(1<<(length+1) - 2)

	dom := uint32(c.values.Dom) //nolint:gosec // days 1 to 31, without the bit of a star
	dom |= bits.Reverse32(c.fromEnd) >> (31 - length)
	near := c.nearWeekday & inMonth
	if c.lastWeekday {
		near |= 1 << length
	}
	for ; near != 0; near &= near - 1 {
		dom |= 1 << nearestWeekday(bits.TrailingZeros32(near), first, length)
	}

	var dow uint32
	for d := 1; d <= 7; d++ {
		weekday := uint8(1) << ((first + d - 1) % 7)
		all := uint32(1|1<<7|1<<14|1<<21|1<<28) << d & inMonth // all days with that weekday
		if c.values.Dow&uint64(weekday) != 0 {
			dow |= all
		}
		if c.lastDow&weekday != 0 {
			dow |= 1 << (bits.Len32(all) - 1)
		}
		for n := 1; n <= 5; n++ {
			if c.nth[n]&weekday != 0 {
				dow |= 1 << (d + 7*(n-1))
			}
		}
	}
	if c.either {
		return (dom | dow) & inMonth
	}
	return dom & dow & inMonth
}

// nearestWeekday returns the Monday to Friday nearest to day d of a month, within that month. first is
// the weekday of day 1.
func nearestWeekday(d, first, length int) int {
	switch weekday := time.Weekday((first + d - 1) % 7); {
	case weekday == time.Saturday && d == 1:
		return 3
	case weekday == time.Saturday:
		return d - 1
	case weekday == time.Sunday && d == length:
		return d - 2
	case weekday == time.Sunday:
		return d + 1
	}
	return d
}

// nextTime returns the first matching time of day at or after t, in seconds.
func (c *calendar) nextTime(t int64) (int64, bool) {
	v := &c.values
	h, m, s := t/3600, t/60%60, t%60
	switch {
	case v.Hour&(1<<h) != 0 && v.Minute&(1<<m) != 0 && v.Second>>s != 0:
	case v.Hour&(1<<h) != 0 && v.Minute>>(m+1) != 0:
		m, s = m+1, 0
	case v.Hour>>(h+1) != 0:
		h, m, s = h+1, 0, 0
	default:
		return 0, false
	}
	return bitFrom(v.Hour, h)*3600 + bitFrom(v.Minute, m)*60 + bitFrom(v.Second, s), true
}

// sinceMidnight returns how many civil times before w match on the day of w.
func (c *calendar) sinceMidnight(w int64) int64 {
	if !c.matchesDay(w) {
		return 0
	}
	v := &c.values
	h, m, s := w/3600%24, w/60%60, w%60
	minutes, seconds := bits.OnesCount64(v.Minute), bits.OnesCount64(v.Second)
	n := bits.OnesCount64(v.Hour&(1<<h-1)) * minutes * seconds
	if v.Hour&(1<<h) != 0 {
		n += bits.OnesCount64(v.Minute&(1<<m-1)) * seconds
		if v.Minute&(1<<m) != 0 {
			n += bits.OnesCount64(v.Second & (1<<s - 1))
		}
	}
	return int64(n)
}

// bitFrom returns the lowest set bit at or above from. There must be one.
func bitFrom(set uint64, from int64) int64 { return from + int64(bits.TrailingZeros64(set>>from)) }

// date returns the date of a civil time.
func date(w int64) (int, time.Month, int) { return time.Unix(w, 0).UTC().Date() }

// civil returns the start of a day as civil time.
func civil(y int, m time.Month, d int) int64 {
	return time.Date(y, m, d, 0, 0, 0, 0, time.UTC).Unix()
}

func daysIn(y int, m time.Month) int { return time.Date(y, m+1, 0, 0, 0, 0, 0, time.UTC).Day() }
