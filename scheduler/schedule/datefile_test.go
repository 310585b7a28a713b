package schedule

import (
	"errors"
	"reflect"
	"strings"
	"testing"
)

// icalendar returns a file with these events, whose lines are separated by |. The first event
// begins in line 2.
func icalendar(events ...string) string {
	text := "BEGIN:VCALENDAR|BEGIN:VEVENT|" + strings.Join(events, "|END:VEVENT|BEGIN:VEVENT|") + "|END:VEVENT|END:VCALENDAR|"
	return strings.ReplaceAll(text, "|", "\r\n")
}

var dateFiles = []struct{ text, want string }{
	{"# none\n\n", ""},
	{"\ufeff2030-12-25: Christmas\r\n2030-1-1 # was 2029-01-01", "2030-12-25 2030-01-01"},
	{"sep=;\nname;date\n\"Day 1\";\"2030-05-01\"\n;\n", "2030-05-01"},
	{"2030-02-27 .. 2030-03-01 closed", "2030-02-27 2030-02-28 2030-03-01"},
	{"*-12-31..*-01-02", "*-12-31 *-01-01 *-01-02"},
	{icalendar("DTSTART;VALUE=DATE:2030| 1224|DTEND;VALUE=DATE:20301226", "dtstart:20300101"), "2030-12-24 2030-12-25 2030-01-01"},
	{icalendar("DTSTART:20300101|DTEND:20300101", "DTSTART:20300202|STATUS:CANCELLED"), "2030-01-01"},
	{icalendar(`DTSTART;TZID="UTC+01:00":20300101T000000|DURATION:P1W|BEGIN:VALARM|DURATION:PT5M|END:VALARM`), "2030-01-01..2030-01-07"},
	{icalendar("DTSTART:19040229|RRULE:FREQ=YEARLY"), "*-02-29"},
	{icalendar("DTSTART:20251127|RRULE:FREQ=YEARLY;COUNT=3;BYDAY=4TH;BYMONTH=11"), "2025-11-27 2026-11-26 2027-11-25"},
	{icalendar("DTSTART:20250526|RRULE:FREQ=YEARLY;UNTIL=20260525T000000Z;BYDAY=MO;BYSETPOS=-1;BYMONTH=5"), "2025-05-26 2026-05-25"},
	{icalendar("DTSTART:20300101|RRULE:FREQ=WEEKLY;INTERVAL=1;COUNT=3|EXDATE;VALUE=DATE:20300108"), "2030-01-01 2030-01-15"},
	{icalendar("DTSTART:20300131|RRULE:FREQ=MONTHLY;COUNT=2"), "2030-01-31 2030-03-31"},
	{icalendar("DTSTART:20300131|RRULE:FREQ=MONTHLY;COUNT=2;BYMONTHDAY=-1"), "2030-01-31 2030-02-28"},
	{icalendar("DTSTART:20300101|RRULE:FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30"), "2030-01-01"},
}

func TestAddFile(t *testing.T) {
	for _, c := range dateFiles {
		var set DateSet
		if err := set.AddFile(c.text); err != nil || !reflect.DeepEqual(set.Dates(), datesOf(t, strings.Fields(c.want)...)) {
			t.Errorf("%q: want %s; last date %v, error %v", c.text, c.want, set.Last(), err)
		}
	}
}

func TestAddFileErrors(t *testing.T) {
	const daily = "DTSTART:19700101|RRULE:FREQ=DAILY"
	for _, c := range []struct {
		text   string
		line   int
		reason string
	}{
		{"\n", 1, "empty"},
		{"Not Found", 1, "no date"},
		{"25 Dec 2030\n2030-12-26", 1, "no date"},
		{"2030-12-26\nEaster", 2, "no date"},
		{"2030-08-01 - 2030-08-14", 1, "more than one"},
		{"2030-12-24-26", 1, "not a date"},
		{"2030-12-24T23:00:00Z", 1, "not a date"},
		{"2100-01-01", 1, "not a date"},
		{"*-12-24..2030-12-26", 1, "not a date"},
		{"BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART:20300101", 2, "incomplete"},
		{icalendar("SUMMARY:x"), 2, "no DTSTART"},
		{icalendar("DTSTART:20300101T090000Z"), 3, "whole day"},
		{icalendar("DTSTART:20300102|DTEND:20300101"), 4, "before"},
		{icalendar("DTSTART:20300101|RDATE:20300301"), 4, "not supported"},
		{icalendar("DTSTART:20300101|RRULE:FREQ=WEEKLY;INTERVAL=2"), 4, "not supported"},
		{icalendar("DTSTART:20300101|RRULE:FREQ=YEARLY;BYDAY=1MO"), 4, "not supported"},
		{icalendar("DTSTART:20300101|RRULE:FREQ=WEEKLY;BYDAY=XX"), 4, "not supported"},
		{icalendar("DTSTART:20300101|RRULE:FREQ=MONTHLY;BYMONTHDAY=-12"), 4, "not supported"},
		{icalendar(daily, daily, daily), 10, "more than 100000"},
	} {
		err := new(DateSet).AddFile(c.text)
		if bad, ok := errors.AsType[*DateError](err); !ok || bad.Line != c.line || !strings.Contains(bad.Reason, c.reason) {
			t.Errorf("%q: got %#v, want %q in line %d", c.text, err, c.reason, c.line)
		}
	}
}

func FuzzAddFile(f *testing.F) {
	for _, c := range dateFiles {
		f.Add(c.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		err := new(DateSet).AddFile(text)
		bad, ok := errors.AsType[*DateError](err)
		if err != nil && (!ok || bad.Hint == "" || bad.Line < 1 || bad.Line > strings.Count(text, "\n")+1 || strings.Contains(bad.Reason, "\n")) {
			t.Fatalf("%#v", err)
		}
	})
}
