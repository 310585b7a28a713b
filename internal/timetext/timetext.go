// Package timetext reads and writes durations and times as users type them. Start with [ParseDuration],
// [FormatDuration] and [ParseTime].
package timetext

import (
	"cmp"
	"errors"
	"math"
	"strconv"
	"strings"
	"time"
)

// A day is always 24 hours, also when the clocks change.
const day = 24 * time.Hour

var (
	errDuration = errors.New("expected a duration such as 90s, 1h30m or 7d")
	errTooLong  = errors.New("the duration is longer than 292 years")
	errTime     = errors.New("expected a time such as 2h (ago), 02:00, 2026-03-29 or 2026-03-29T01:30:00Z")
)

// ParseDuration reads one or more decimal numbers, each with a unit: w, d, h, m, s, ms, us or ns. It returns an
// error for a sign, for a number without a unit, and above 292 years.
func ParseDuration(text string) (time.Duration, error) {
	numeric := func(r rune) bool { return r >= '0' && r <= '9' || r == '.' }
	var total time.Duration
	for first := true; first || text != ""; first = false {
		unit := strings.TrimLeftFunc(text, numeric)
		number := text[:len(text)-len(unit)]
		text = strings.TrimLeftFunc(unit, func(r rune) bool { return !numeric(r) })
		unit, factor := unit[:len(unit)-len(text)], int64(1)
		switch unit {
		case "d":
			unit, factor = "h", 24
		case "w":
			unit, factor = "h", 7*24
		}
		if _, err := time.ParseDuration("0" + unit); err != nil || unit == "" || strings.Count(number, ".") > 1 || strings.Trim(number, ".") == "" {
			return 0, errDuration
		}
		part, err := time.ParseDuration(number + unit)
		if err != nil || int64(part) > int64(math.MaxInt64-total)/factor {
			return 0, errTooLong
		}
		total += time.Duration(int64(part) * factor)
	}
	return total, nil
}

// FormatDuration writes a duration that is not negative as ParseDuration reads it, without the parts that are 0.
func FormatDuration(d time.Duration) string {
	var text string
	for i, unit := range []time.Duration{day, time.Hour, time.Minute} {
		if d >= unit {
			text += strconv.FormatInt(int64(d/unit), 10) + "dhm"[i:i+1]
			d %= unit
		}
	}
	if d > 0 {
		text += d.String()
	}
	return cmp.Or(text, "0s")
}

// ParseTime reads "now", a duration before now, the most recent time of day such as 02:00, a date, or a date
// with a time as in RFC 3339. A space may replace the T, and the seconds are optional. Without an offset, the
// zone of now applies. Years before 1970 or after 2200 are an error.
func ParseTime(text string, now time.Time) (time.Time, error) {
	at, ok := parseTime(text, now)
	if !ok {
		return time.Time{}, errTime
	}
	if year := at.Year(); year < 1970 || year > 2200 {
		return time.Time{}, errors.New("the time must be in the years 1970 to 2200")
	}
	return at, nil
}

// ParseEnd is ParseTime for the end of a period. A time of day is not before its start, so that 02:00 to 04:00 also
// works at 03:00.
func ParseEnd(text string, start, now time.Time) (time.Time, error) {
	at, err := ParseTime(text, now)
	if clock := strings.Contains(text, ":") && !strings.Contains(text, "-"); err == nil && clock && at.Before(start) {
		at = at.AddDate(0, 0, 1)
	}
	return at, err
}

func parseTime(text string, now time.Time) (time.Time, bool) {
	if ago, err := ParseDuration(text); err == nil || text == "now" {
		return now.Add(-ago), true
	}
	text = strings.Replace(text, " ", "T", 1)
	for _, clock := range []string{"15:04", time.TimeOnly} {
		if at, err := time.Parse(clock, text); err == nil {
			at = time.Date(now.Year(), now.Month(), now.Day(), at.Hour(), at.Minute(), at.Second(), at.Nanosecond(), now.Location())
			if at.After(now) {
				at = at.AddDate(0, 0, -1)
			}
			return at, true
		}
		for _, zone := range []string{"", "Z07:00"} {
			if at, err := time.ParseInLocation(time.DateOnly+"T"+clock+zone, text, now.Location()); err == nil {
				return at, true
			}
		}
	}
	at, err := time.ParseInLocation(time.DateOnly, text, now.Location())
	return at, err == nil
}
