package schedule

import (
	"slices"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// icalendar returns a file with these events, whose lines are separated by |. The first event
// begins in line 2.
func icalendar(events ...string) string {
	text := "BEGIN:VCALENDAR|BEGIN:VEVENT|" + strings.Join(events, "|END:VEVENT|BEGIN:VEVENT|") + "|END:VEVENT|END:VCALENDAR|"
	return strings.ReplaceAll(text, "|", "\r\n")
}

// withHeader adds lines to the beginning of a calendar.
func withHeader(lines, calendar string) string {
	return strings.Replace(calendar, "\r\n", strings.ReplaceAll("|"+lines+"|", "|", "\r\n"), 1)
}

func dailyUntil(until string) string {
	return icalendar("DTSTART;VALUE=DATE:20301223|RRULE:FREQ=DAILY;UNTIL=" + until)
}

const goodEvent = "DTSTART:20301225"

// skipped is a calendar whose first event is broken.
func skipped(event, warning string) dateFile {
	return dateFile{icalendar(event, goodEvent), "2030-12-25", []string{warning}}
}

var calendars = []dateFile{
	{text: icalendar("DTSTART;VALUE=DATE:2030| 1224|DTEND;VALUE=DATE:20301226", "dtstart:20300101"), want: "2030-12-24 2030-12-25 2030-01-01"},
	{text: icalendar("DTSTART:20300101|DTEND:20300101|RRULE:|EXDATE:", "DTSTART:20300202|STATUS:CANCELLED"), want: "2030-01-01"},
	{text: icalendar(`DTSTART;TZID="UTC+01:00":20300101T000000|DURATION:P1W|BEGIN:VALARM|DURATION:PT5M|END:VALARM`), want: "2030-01-01..2030-01-07"},
	{text: icalendar("DTSTART:2030-01-01|DURATION:PT48H", "DTSTART:20300202|X-APPLE-SPECIAL-DAY:ALTERNATE-WORKDAY"), want: "2030-01-01 2030-01-02"},
	{text: "# downloaded\n" + strings.TrimSpace(icalendar(goodEvent)) + "\ufeff" + icalendar("DTSTART:20300101"), want: "2030-12-25 2030-01-01"},
	{text: "BEGIN:VCALENDAR\nEND:VCALENDAR"},

	// whole days that are written as times
	{text: icalendar("DTSTART:20300101T000000|DTEND:20300102T235959", "DTSTART:20300201T000000Z|DTEND:20300201T235900Z"), want: "2030-01-01 2030-01-02 2030-02-01"},
	{text: icalendar("DTSTART:20301224T230000Z|DTEND:20301226T230000Z|X-MICROSOFT-CDO-ALLDAYEVENT:TRUE"), want: "2030-12-25 2030-12-26"},
	{text: icalendar("DTSTART:20301225T080000Z|DTEND:20301226T080000Z|X-MICROSOFT-CDO-ALLDAYEVENT:TRUE"), want: "2030-12-25"},
	{text: withHeader("X-WR-TIMEZONE:Europe/Berlin", icalendar("DTSTART:20300330T230000Z|DTEND:20300331T220000Z")), want: "2030-03-31"},

	// rules
	{text: icalendar("DTSTART:19040229|RRULE:FREQ=YEARLY"), want: "*-02-29"},
	{text: icalendar("DTSTART:16011224|DTEND:16011226|RRULE:FREQ=YEARLY;"), want: "*-12-24..*-12-25"},
	{text: icalendar("DTSTART:20251127|RRULE:FREQ=YEARLY;COUNT=3;BYDAY=4TH;BYMONTH=11"), want: "2025-11-27 2026-11-26 2027-11-25"},
	{text: icalendar("DTSTART:20250526|RRULE:FREQ=YEARLY;UNTIL=20260525T000000Z;BYDAY=MO;BYSETPOS=-1;BYMONTH=5"), want: "2025-05-26 2026-05-25"},
	{text: icalendar("DTSTART:20300101|RRULE:FREQ=WEEKLY;INTERVAL=1;COUNT=3|EXDATE;VALUE=DATE:20300108"), want: "2030-01-01 2030-01-15"},
	{text: icalendar("DTSTART:20300131|RRULE:FREQ=MONTHLY;COUNT=2"), want: "2030-01-31 2030-03-31"},
	{text: icalendar("DTSTART:20300131|RRULE:FREQ=MONTHLY;COUNT=2;BYMONTHDAY=-1"), want: "2030-01-31 2030-02-28"},
	{text: icalendar("DTSTART:20300101|RRULE:FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30"), want: "2030-01-01"},
	{text: icalendar("DTSTART:20300101|RRULE:FREQ=WEEKLY;INTERVAL=2;COUNT=3;BYHOUR=1,2"), want: "2030-01-01 2030-01-15 2030-01-29"},
	{text: icalendar("DTSTART:20281107|RRULE:FREQ=YEARLY;INTERVAL=4;COUNT=2;BYMONTH=11;BYDAY=TU;BYMONTHDAY=2,3,4,5,6,7,8"), want: "2028-11-07 2032-11-02"},
	{text: icalendar("DTSTART:19970805|RRULE:FREQ=WEEKLY;INTERVAL=2;COUNT=4;BYDAY=TU,SU;WKST=SU"), want: "1997-08-05 1997-08-17 1997-08-19 1997-08-31"},
	{text: icalendar("DTSTART:20300101|RRULE:FREQ=WEEKLY;COUNT=2;BYDAY=MO,TU,WE;BYSETPOS=2"), want: "2030-01-01 2030-01-08"},
	{text: icalendar("DTSTART:20300101|RRULE:FREQ=MONTHLY;COUNT=4;BYDAY=MO,1TH"), want: "2030-01-01 2030-01-03 2030-01-07 2030-01-14"},
	{text: icalendar("DTSTART:20300107|RRULE:FREQ=YEARLY;COUNT=2;BYDAY=1MO"), want: "2030-01-07 2031-01-06"},
	{text: icalendar("DTSTART:20310913|RRULE:FREQ=YEARLY;COUNT=2;BYYEARDAY=256|RRULE:FREQ=YEARLY;COUNT=2;BYWEEKNO=1;BYDAY=MO"), want: "2031-09-13 2032-09-12 2031-12-29"},
	{icalendar("DTSTART:20301128|RRULE:FREQ=YEARLY;COUNT=2;BYDAY=4TH"), "2030-11-28 2031-01-23", []string{"4: month of DTSTART"}},
	{icalendar("DTSTART:20301225|RRULE:FREQ=YEARLY;COUNT=2;BYMONTHDAY=25"), "2030-12-25 2031-01-25", []string{"4: month of DTSTART"}},

	// the end of a series in UTC: the last day's local midnight, or its last second
	{text: dailyUntil("20301226T230000Z"), want: "2030-12-23..2030-12-27"},
	{text: dailyUntil("20301226T183000Z"), want: "2030-12-23..2030-12-27"},
	{text: dailyUntil("20301226T050000Z"), want: "2030-12-23..2030-12-26"},
	{text: dailyUntil("20301226T225959Z"), want: "2030-12-23..2030-12-26"},
	{text: dailyUntil("20301226T235959Z"), want: "2030-12-23..2030-12-26"},
	{text: dailyUntil("20301227T045959Z"), want: "2030-12-23..2030-12-26"},
	{text: dailyUntil("20301226T153412Z"), want: "2030-12-23..2030-12-26"},
	{text: dailyUntil("20301226T230000"), want: "2030-12-23..2030-12-26"},
	{text: withHeader("X-WR-TIMEZONE:America/New_York", dailyUntil("20301226T000000Z")), want: "2030-12-23..2030-12-26"},
	{text: withHeader("X-WR-TIMEZONE:America/New_York", dailyUntil("20301226T230000Z")), want: "2030-12-23..2030-12-26"},
	{text: withHeader("X-WR-TIMEZONE:Pacific/Auckland", dailyUntil("20301226T110000Z")), want: "2030-12-23..2030-12-27"},
	{text: withHeader("BEGIN:VTIMEZONE|TZOFFSETTO:+1300|END:VTIMEZONE", dailyUntil("20301226T110000Z")), want: "2030-12-23..2030-12-27"},
	{text: withHeader("BEGIN:VTIMEZONE|TZOFFSETTO:-1100|END:VTIMEZONE", dailyUntil("20301226T110000Z")), want: "2030-12-23..2030-12-26"},
	{dailyUntil("20301226T110000Z"), "2030-12-23..2030-12-26", []string{"4: depends on the time zone"}},

	// added, removed and moved occurrences
	{text: icalendar("DTSTART:20301223|RRULE:FREQ=DAILY;COUNT=5|EXDATE:20301223T230000Z,20301226T050000Z|EXDATE;TZID=(UTC+01:00) Berlin:20301227T000000"), want: "2030-12-23 2030-12-25"},
	{text: icalendar("DTSTART:20300101|DURATION:P2D|RDATE:20300301,20300401|RDATE;VALUE=PERIOD:20300501T000000/P3D|EXDATE:20300401"), want: "2030-01-01..2030-01-02 2030-03-01..2030-03-02 2030-05-01..2030-05-03"},
	{text: icalendar("UID:a|RECURRENCE-ID:20300329T230000Z|DTSTART:20300419|RRULE:FREQ=YEARLY", "UID:a|DTSTART:20290330|RRULE:FREQ=YEARLY;COUNT=3",
		"UID:a|RECURRENCE-ID:20310330|STATUS:CANCELLED", "UID:b|RECURRENCE-ID:20290330|DTSTART:20290601"), want: "2029-03-30 2030-04-19 2029-06-01"},
	{text: icalendar("UID:a|RECURRENCE-ID:20300101|SEQUENCE:2|DTSTART:20300103", "UID:a|RECURRENCE-ID:20300101|SEQUENCE:1|DTSTART:20300102"), want: "2030-01-03"},
	{text: icalendar("UID:a|DTSTART:20300101|STATUS:CANCELLED", "UID:a|RECURRENCE-ID:20300101|DTSTART:20300102")},
	{text: icalendar("UID:same|DTSTART:20300101", "UID:same|DTSTART:20300102"), want: "2030-01-01 2030-01-02"},
	{icalendar("UID:a|RECURRENCE-ID;RANGE=THISANDFUTURE:20300101|DTSTART:20300102"), "2030-01-02", []string{"4: RANGE"}},
	{icalendar(goodEvent + "|EXDATE:soon|RDATE:later"), "2030-12-25", []string{"4: not a date", "5: not a date"}},

	// broken events
	skipped("SUMMARY:x", "2: no DTSTART"),
	skipped("DTSTART:20300230", "3: not a date"),
	skipped("DTSTART:20300101T090000Z|DTEND:20300101T170000Z", "3: whole day"),
	skipped("DTSTART:20300101T230000Z|DTEND:20300102T230000Z", "3: whole day"),
	skipped("DTSTART:20300101T110000Z|X-MICROSOFT-CDO-ALLDAYEVENT:TRUE", "3: time zone"),
	skipped("DTSTART:20300101T000000|DTEND:20300101T120000", "4: end of a day"),
	skipped("DTSTART:20300102|DTEND:20300101", "4: before"),
	skipped("DTSTART:20300101|DURATION:-P1D", "4: not a duration"),
	skipped("DTSTART:20300101|EXRULE:FREQ=DAILY", "4: not supported"),
	skipped("DTSTART:20300101|RRULE:FREQ=SECONDLY", "4: within a day"),
	skipped("DTSTART:20300101|RRULE:FREQ=WEEKLY;BYDAY=XX", "4: valid weekdays"),
	skipped("DTSTART:20300101|RRULE:FREQ=MONTHLY;BYDAY=53MO", "4: no weekday"),
	skipped("DTSTART:20300101|RRULE:FREQ=MONTHLY;BYMONTHDAY=32", "4: between 1 and 31"),
	skipped("DTSTART:20300101|RRULE:FREQ=WEEKLY;INTERVAL=0", "4: INTERVAL must"),
	skipped("DTSTART:20300101|RRULE:FREQ=WEEKLY;INTERVAL=9223372036854775807", "4: INTERVAL must"),
	skipped("DTSTART:20300101|RRULE:FREQ=YEARLY;BYEASTER=999", "4: not supported"),
	skipped("DTSTART:20300101|RRULE:RSCALE=CHINESE;FREQ=YEARLY", "4: not supported"),
	skipped("DTSTART:20300101|RRULE:FREQ=YEARLY;BYMONTH="+strings.Repeat("1,", 500)+"1", "4: 1000 bytes"),
	{icalendar("DTSTART:20300101|BEGIN:VEVENT|" + goodEvent), "2030-12-25", []string{"2: no END"}},
	{icalendar(goodEvent + "|END:VEVENT|DTSTART:20300101"), "2030-12-25", []string{"6: no BEGIN"}},
	{icalendar("DTSTART:20300101|" + goodEvent), "2030-12-25", []string{"3: another DTSTART"}},
}

var badCalendars = []badDateFile{
	{"BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART:20300101", "2: incomplete"},
	{strings.TrimSuffix(icalendar(goodEvent), "END:VCALENDAR\r\n"), "1: incomplete"},
	{icalendar("DTSTART:20300101T090000Z"), "3: no event can be used"},
}

func TestCalendars(t *testing.T) {
	checkFiles(t, calendars)
	checkBadFiles(t, badCalendars)
}

func TestCalendarLimits(t *testing.T) {
	testutil.Costly(t)
	many := func(n int, event string) string { return icalendar(slices.Repeat([]string{event}, n)...) }
	const daily, never = "DTSTART:19700101|RRULE:FREQ=DAILY", "DTSTART:19700101|RRULE:FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30"
	checkBadFiles(t, []badDateFile{
		{many(3, daily), "10: more than 100000 times"},
		{many(10, "DTSTART:00010101|RRULE:FREQ=DAILY;UNTIL=19690101"), "2: more than 150000 years"},
		{many(10_000, never), "138: more than 150000 years"},
		{icalendar(never + strings.Repeat("|RRULE:FREQ=DAILY;BYSETPOS=2", 10_000)), "2: more than 150000 years"},
	})
	checkFiles(t, []dateFile{{text: many(500, "DTSTART:19701225|RRULE:FREQ=YEARLY"), want: "*-12-25"}})
}
