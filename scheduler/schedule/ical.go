package schedule

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"
)

// maxOccurrences bounds the repetitions of all events of one iCalendar file.
const maxOccurrences = 100_000

// property is one unfolded line of an iCalendar file (RFC 5545), without its parameters.
type property struct {
	name, value string
	line        int
}

func (p property) fail(reason, hint string) error {
	return &DateError{p.line, fmt.Sprintf("%s %.60q %s", p.name, p.value, reason), hint}
}

func (p property) unsupported() error {
	return p.fail("is not supported", "write one event for each date")
}

// date reads a date, or a local midnight.
func (p property) date() (time.Time, error) {
	date, err := time.Parse("20060102", strings.TrimSuffix(p.value, "T000000"))
	if err != nil {
		return date, p.fail("is not a whole day such as 20301225", "make it an all-day event, or remove the event")
	}
	return date, nil
}

func properties(text string) iter.Seq[property] {
	return func(yield func(property) bool) {
		lines := strings.Split(strings.ReplaceAll(text, "\r", ""), "\n")
		for i, end := 0, 1; i < len(lines); i, end = end, end+1 {
			for ; end < len(lines) && strings.IndexAny(lines[end], " \t") == 0; end++ {
				lines[end] = lines[end][1:]
			}
			line := strings.TrimSpace(strings.Join(lines[i:end], ""))
			// Parameters may hold colons; the values that are used here do not.
			if colon := strings.LastIndexByte(line, ':'); colon > 0 &&
				!yield(property{line[:strings.IndexAny(line, ";:")], strings.TrimSpace(line[colon+1:]), i + 1}) {
				return
			}
		}
	}
}

// addCalendar adds the events of an iCalendar text in upper case.
func (s *DateSet) addCalendar(text string) error {
	var open [][]property // nested components, each from its BEGIN on
	budget := maxOccurrences
	for p := range properties(text) {
		switch top := len(open) - 1; {
		case p.name == "BEGIN":
			open = append(open, []property{p})
		case top < 0:
		case p.name != "END":
			open[top] = append(open[top], p)
		case p.value != open[top][0].value:
			return p.fail("does not match the BEGIN before it", "export the calendar again")
		default:
			if p.value == "VEVENT" {
				if err := s.addEvent(open[top], &budget); err != nil {
					return err
				}
			}
			open = open[:top]
		}
	}
	if len(open) > 0 {
		return open[len(open)-1][0].fail("has no END: the file is incomplete", "export the calendar again")
	}
	return nil
}

// addEvent adds the days of one event, and subtracts its occurrences from budget.
func (s *DateSet) addEvent(list []property, budget *int) error {
	event, excluded := map[string]property{}, map[string]bool{}
	for _, p := range list {
		switch {
		case p.name == "RDATE", p.name == "EXRULE", p.name == "RECURRENCE-ID", p.name == "RRULE" && event[p.name].line > 0:
			return p.unsupported()
		case p.name == "EXDATE":
			for value := range strings.SplitSeq(p.value, ",") {
				date, _, _ := strings.Cut(value, "T")
				excluded[date] = true
			}
		}
		event[p.name] = p
	}
	if event["STATUS"].value == "CANCELLED" {
		return nil
	}
	start, length, err := eventSpan(event)
	if err != nil {
		return err
	}
	rule := recurrence{count: 1}
	if p, repeats := event["RRULE"]; repeats && !rule.parse(p.value, start) {
		return p.unsupported()
	}
	for at := range rule.from(start) {
		if *budget--; *budget < 0 {
			return &DateError{list[0].line, fmt.Sprintf("the events occur more than %d times", maxOccurrences), "set an end date for recurring events"}
		}
		if !excluded[at.Format("20060102")] {
			s.addDays(at.Unix(), at.Unix()+max(length-1, 0))
		}
	}
	return nil
}

// eventSpan returns the first day of an event and its length in seconds, 0 if it has no end.
func eventSpan(event map[string]property) (start time.Time, length int64, err error) {
	if event["DTSTART"].line == 0 {
		return start, 0, event["BEGIN"].fail("has no DTSTART", "give the event a date")
	}
	if start, err = event["DTSTART"].date(); err != nil {
		return start, 0, err
	}
	if p, ok := event["DTEND"]; ok {
		end, err := p.date()
		if err == nil && end.Before(start) {
			err = p.fail("is before DTSTART", "write the day after the last one of the event")
		}
		return start, end.Unix() - start.Unix(), err
	}
	if p, ok := event["DURATION"]; ok {
		n, err := strconv.ParseUint(strings.Trim(p.value, "PDW"), 10, 16)
		if err != nil {
			return start, 0, p.fail("is not a number of days or weeks", "write for example P1D")
		}
		if length = int64(n) * secondsPerDay; strings.HasSuffix(p.value, "W") {
			length *= 7
		}
	}
	return start, length, nil
}

// recurrence is an RRULE of iCalendar. It is translated to a schedule, whose search takes
// bounded time even for a rule that matches no date.
type recurrence struct {
	days  *Schedule // may be nil if count is 1
	count int       // 0: no limit
	until time.Time // zero: no limit
}

// from returns the occurrences. The start of the event is always the first one.
func (r *recurrence) from(start time.Time) iter.Seq[time.Time] {
	return func(yield func(time.Time) bool) {
		for at, n := start, 1; yield(at) && n != r.count; n++ {
			if at = r.days.Next(at, nil); at.IsZero() || !r.until.IsZero() && at.After(r.until) {
				return
			}
		}
	}
}

// parse reports whether the rule is valid and a schedule can express it.
func (r *recurrence) parse(text string, start time.Time) bool {
	*r = recurrence{}
	rule := map[string]string{}
	for part := range strings.SplitSeq(text, ";") {
		var err error
		switch key, value, _ := strings.Cut(part, "="); key {
		case "COUNT":
			if r.count, err = strconv.Atoi(value); err != nil || r.count < 1 || start.Year() < firstYear {
				return false
			}
		case "UNTIL":
			date, _, _ := strings.Cut(value, "T")
			if r.until, err = time.Parse("20060102", date); err != nil {
				return false
			}
		case "FREQ", "INTERVAL", "BYMONTH", "BYMONTHDAY", "BYDAY", "BYSETPOS", "WKST", "":
			rule[key] = value
		default:
			return false
		}
	}
	r.days, _ = Parse(ruleFields(rule, start), DayMatchAnd) // nil after an error
	return r.days != nil && cmp.Or(rule["INTERVAL"], "1") == "1"
}

// ruleFields returns the schedule of a rule, or a text that Parse rejects.
func ruleFields(rule map[string]string, start time.Time) string {
	freq, month, dom, dow := rule["FREQ"], rule["BYMONTH"], strings.ReplaceAll(rule["BYMONTHDAY"], "-1", "L"), rule["BYDAY"]
	if position := rule["BYSETPOS"]; position != "" { // Outlook's form of "the fourth Thursday"
		if len(dow) != 2 || dom != "" || strings.Contains(month, ",") {
			return ""
		}
		dow = position + dow
	}
	withinMonth := freq == "MONTHLY" || freq == "YEARLY" && month != ""
	switch {
	case !slices.Contains([]string{"YEARLY", "MONTHLY", "WEEKLY", "DAILY"}, freq), !withinMonth && strings.ContainsAny(dow, "12345"):
		return ""
	case dow != "":
		dow = ruleWeekdays(dow)
	case dom != "":
	case freq == "WEEKLY":
		dow = strconv.Itoa(int(start.Weekday()))
	case freq == "MONTHLY":
		dom = strconv.Itoa(start.Day())
	case freq == "YEARLY":
		dom, month = strconv.Itoa(start.Day()), cmp.Or(month, strconv.Itoa(int(start.Month())))
	}
	return "0 0 0 " + cmp.Or(dom, "*") + " " + cmp.Or(month, "*") + " " + cmp.Or(dow, "*") + " *"
}

// ruleWeekdays translates MO,4TH,-1FR to 1,4#4,L5.
func ruleWeekdays(text string) string {
	days := strings.Split(text, ",")
	for i, day := range days {
		cut := max(len(day)-2, 0)
		days[i] = strconv.Itoa(slices.Index([]string{"SU", "MO", "TU", "WE", "TH", "FR", "SA"}, day[cut:]))
		if nth := strings.TrimPrefix(day[:cut], "+"); nth == "-1" {
			days[i] = "L" + days[i]
		} else if nth != "" {
			days[i] += "#" + nth
		}
	}
	return strings.Join(days, ",")
}
