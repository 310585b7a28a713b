package schedule

import (
	"cmp"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"
)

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
