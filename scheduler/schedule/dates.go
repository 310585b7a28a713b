package schedule

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strings"
	"time"
)

const endDay = endCivil / secondsPerDay

// dayOf returns the day of a civil time, counted from 1970.
func dayOf(w int64) int64 {
	if w < 0 {
		w -= secondsPerDay - 1 // round down
	}
	return w / secondsPerDay
}

// Dates is an immutable set of days, made by DateSet.Dates. It takes 6 KB.
type Dates struct {
	days DateSet
	sum  string
}

// DateSet collects days of the years 1970 to 2099. The zero value is empty.
type DateSet struct{ bits [endDay/64 + 1]uint64 }

// Dates returns the days collected so far, nil if there are none.
func (s *DateSet) Dates() *Dates {
	if *s == (DateSet{}) {
		return nil
	}
	// The sum is part of job-set IDs, so this encoding must not change.
	data, _ := binary.Append(nil, binary.LittleEndian, s.bits[:]) // cannot fail for integers
	sum := sha256.Sum256(data)
	return &Dates{*s, hex.EncodeToString(sum[:16])}
}

// Merge adds the days of another set.
func (s *DateSet) Merge(other *DateSet) {
	for i := range s.bits {
		s.bits[i] |= other.bits[i]
	}
}

// Last returns midnight UTC of the last day, or the zero time if the set is empty.
func (s *DateSet) Last() time.Time {
	for day := int64(endDay - 1); day >= 0; day-- {
		if s.has(day) {
			return time.Unix(day*secondsPerDay, 0).UTC()
		}
	}
	return time.Time{}
}

func (s *DateSet) has(day int64) bool {
	return day >= 0 && day < endDay && s.bits[day/64]&(1<<(day%64)) != 0
}

// addDays adds the days from the civil time first to the civil time last, inclusive.
func (s *DateSet) addDays(first, last int64) {
	for day, end := max(dayOf(first), 0), min(dayOf(last)+1, endDay); day < end; {
		n := min(64-day%64, end-day)
		s.bits[day/64] |= (1<<n - 1) << (day % 64)
		day += n
	}
}

// DateError describes a date, or a part of a file of dates, that cannot be read.
type DateError struct {
	Line   int // of a file, from 1; 0: none
	Reason string
	Hint   string // what to write instead
}

func (e *DateError) Error() string { return e.Reason }

func dateErrorf(line int, hint, format string, args ...any) *DateError {
	return &DateError{line, fmt.Sprintf(format, args...), hint}
}

const dateHint = `write 2030-12-25, "*-12-25" for every year, or a range such as 2030-08-01..2030-08-14`

// Add adds a date (2030-12-25), a date in every year (*-12-25), or an inclusive range of either
// kind (*-12-24..*-01-02). The error is a *DateError.
func (s *DateSet) Add(text string) error {
	if err := s.add(text, 0); err != nil {
		return err
	}
	return nil
}

func (s *DateSet) add(text string, line int) *DateError {
	fail := func(reason, hint string) *DateError { return dateErrorf(line, hint, "%.40q %s", text, reason) }
	from, to, isRange := strings.Cut(text, "..")
	if !isRange {
		to = from
	}
	first, yearly := parseDate(from)
	last, lastYearly := parseDate(to)
	switch {
	case first.IsZero() || last.IsZero() || yearly != lastYearly:
		return fail("is not a date between 1970 and 2099", dateHint)
	case yearly:
		s.addYearly(first, last)
	case last.Before(first):
		return fail("ends before it begins", "write the earlier date first")
	default:
		s.addDays(first.Unix(), last.Unix())
	}
	return nil
}

func (s *DateSet) addYearly(first, last time.Time) {
	for year := firstYear - 1; year <= lastYear; year++ {
		endYear := year
		if last.Before(first) {
			endYear++
		}
		// Without a 29 February, a range begins after it or ends before it.
		s.addDays(civil(year, first.Month(), first.Day()), civil(endYear, last.Month(), min(last.Day(), daysIn(endYear, last.Month()))))
	}
}

// parseDate returns the zero time for an invalid date.
func parseDate(text string) (date time.Time, yearly bool) {
	if text, yearly = strings.CutPrefix(strings.TrimSpace(text), "*"); yearly {
		text = "2000" + text // a leap year
	}
	date, err := time.Parse("2006-1-2", text)
	if err != nil || date.Year() < firstYear || date.Year() > lastYear {
		return time.Time{}, yearly
	}
	return date, yearly
}
