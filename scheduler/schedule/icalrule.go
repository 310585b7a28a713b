package schedule

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/teambition/rrule-go"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// Limits of the recurrence rules of one iCalendar file.
const (
	maxRuleLength  = 1000    // bytes of one rule
	maxOccurrences = 100_000 // from 1970 on
	maxRuleYears   = 150_000 // searched, weighted by ruleWeight
)

// ruleShift is added to all years that the library sees. It searches for the next occurrence up
// to the year 9999, whatever UNTIL says, and cannot be interrupted. The calendar repeats every
// 400 years, so the shift changes no result, and the search ends in our year 2399.
const ruleShift = 7600

// ruleBudget counts the work for the rules of one file.
type ruleBudget struct{ occurrences, years int }

func (b *ruleBudget) exceeded(line int) *DateError {
	const hint = "set an end date for recurring events, and remove rules that match no date"
	switch {
	case b.occurrences > maxOccurrences:
		return dateErrorf(line, hint, "the events occur more than %d times", maxOccurrences)
	case b.years > maxRuleYears:
		return dateErrorf(line, hint, "the recurrence rules together search more than %d years", maxRuleYears)
	}
	return nil
}

// ruleWeight is the cost of searching one year, relative to that of a plain yearly rule.
func ruleWeight(text string, rule *rrule.ROption) int {
	weight := 1 + len(rule.Bysetpos)*len(rule.Byweekday)/2 + len(rule.Bysetpos)/2 + strings.Count(text, ",")/10
	if rule.Freq >= rrule.WEEKLY {
		weight *= 10
	}
	return weight
}

// ruleDays returns the days on which an RRULE repeats an event after its first day. It stops when
// the budget is exceeded.
func (r *icalReader) ruleDays(p property, first int64, zone *time.Location) (days []int64, _ *DateError) {
	const hint = "correct the rule, or write one event for each date"
	rule, until, err := parseRule(p.value)
	if err != nil {
		return nil, p.fail("cannot be used: "+err.Error(), hint)
	}
	last := int64(endDay - 1)
	if until != "" {
		day, err := r.day(property{name: "UNTIL", value: until, line: p.line}, zone)
		if err != nil {
			return nil, err
		}
		last = min(last, day)
	}
	if first >= last || r.budget.exceeded(p.line) != nil {
		return nil, nil //nolint:nilerr // addCalendar reports the exceeded budget
	}
	start := time.Unix(first*secondsPerDay, 0).UTC().AddDate(ruleShift, 0, 0)
	rule.Dtstart, rule.Until = start, time.Date(rrule.MAXYEAR+1, 1, 1, 0, 0, 0, 0, time.UTC)
	if rule.Freq == rrule.WEEKLY && len(rule.Byweekday) > 0 { // BYSETPOS counts from the start of the week
		rule.Dtstart = start.AddDate(0, 0, -(int(start.Weekday())+6-rule.Wkst.Day())%7)
	}
	count := rule.Count // counted here, because the first day counts even if it does not match
	rule.Count = 0
	series, err := rrule.NewRRule(*rule)
	if err != nil {
		return nil, p.fail("cannot be used: "+err.Error(), hint)
	}
	at, matchesStart := start, false
	for next, n := series.Iterator(), 1; n != count && r.budget.occurrences <= maxOccurrences && r.budget.years <= maxRuleYears; {
		var found bool
		if at, found = next(); !found {
			at = rule.Until
			break
		}
		day := first + (at.Unix()-start.Unix())/secondsPerDay
		if matchesStart = matchesStart || day == first; day > last {
			break
		}
		if day <= first {
			continue
		}
		if n++; day < 0 {
			r.budget.years++ // not an occurrence to keep, but work all the same
		} else {
			days = append(days, day)
			r.budget.occurrences++
		}
	}
	r.budget.years += (at.Year() - start.Year() + 1) * ruleWeight(p.value, rule)
	if rule.Freq == rrule.YEARLY && len(rule.Bymonth)+len(rule.Byyearday)+len(rule.Byweekno) == 0 && count != 1 &&
		(len(rule.Bymonthday) > 0 || !matchesStart) {
		r.warn(p.fail("is not limited to the month of DTSTART, although some programs interpret it that way", "add BYMONTH"))
	}
	return days, nil
}

// parseRule reads an RRULE, and returns its UNTIL as text. It rejects what would make the library
// panic or search without end.
func parseRule(text string) (rule *rrule.ROption, until string, err error) {
	if len(text) > maxRuleLength {
		return nil, "", fmt.Errorf("it is longer than %d bytes", maxRuleLength)
	}
	var parts []string
	for part := range strings.SplitSeq(strings.ToUpper(strings.ReplaceAll(text, " ", "")), ";") {
		switch key, value, _ := strings.Cut(part, "="); {
		case key == "UNTIL":
			until = value
		case key == "", part == key+"=", part == "RSCALE=GREGORIAN":
		case key == "BYHOUR", key == "BYMINUTE", key == "BYSECOND": // ignored for dates, says RFC 5545
		case (key == "COUNT" || key == "INTERVAL") && !ruleNumber().MatchString(value):
			return nil, "", errors.New(key + " must be from 1 to 999999")
		case !slices.Contains(ruleParts, key):
			return nil, "", fmt.Errorf("%.20q is not supported", key)
		default:
			parts = append(parts, part)
		}
	}
	if rule, err = rrule.StrToROption(strings.Join(parts, ";")); err != nil {
		return nil, "", errors.New("it needs FREQ, and valid weekdays and numbers")
	}
	if rule.Freq > rrule.DAILY {
		return nil, "", errors.New("it repeats within a day")
	}
	return rule, until, numberWeekdays(rule)
}

var (
	ruleParts  = []string{"FREQ", "INTERVAL", "COUNT", "WKST", "BYMONTH", "BYMONTHDAY", "BYYEARDAY", "BYWEEKNO", "BYDAY", "BYSETPOS"}
	ruleNumber = lazyregexp.New(`^\+?0*[1-9]\d{0,5}$`)
)

// numberWeekdays checks weekdays with a number, such as 4TH. If there are any, it writes the
// others as 1MO, 2MO and so on, because the library requires a day to match both kinds.
func numberWeekdays(rule *rrule.ROption) error {
	weeks := 0 // in the period that the numbers refer to
	switch {
	case rule.Freq == rrule.YEARLY && len(rule.Bymonth) == 0:
		weeks = 53
	case rule.Freq <= rrule.MONTHLY:
		weeks = 5
	}
	var numbered []rrule.Weekday
	for _, day := range rule.Byweekday {
		if day.N() > weeks || day.N() < -weeks {
			return errors.New("there is no weekday " + day.String())
		}
		if day.N() != 0 {
			numbered = append(numbered, day)
		}
	}
	if numbered == nil {
		return nil
	}
	for _, day := range []rrule.Weekday{rrule.MO, rrule.TU, rrule.WE, rrule.TH, rrule.FR, rrule.SA, rrule.SU} {
		for n := 1; n <= weeks && slices.Contains(rule.Byweekday, day); n++ {
			numbered = append(numbered, day.Nth(n))
		}
	}
	rule.Byweekday = numbered
	return nil
}
