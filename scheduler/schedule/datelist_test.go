package schedule

import (
	"strings"
	"testing"
	"time"
)

var lists = []dateFile{
	{text: "# none\n\n"},
	{text: "\ufeff2030-12-25: Christmas\r\n2030-1-1 # was 2029-01-01", want: "2030-12-25 2030-01-01"},
	{text: "sep=;\nname;date\n\"Day 1\";\"2030-05-01\"\n;\n", want: "2030-05-01"},
	{text: "2030-02-27 .. 2030-03-01 closed", want: "2030-02-27 2030-02-28 2030-03-01"},
	{text: "*-12-31..*-01-02", want: "*-12-31 *-01-01 *-01-02"},

	// # in names and as a comment
	{text: "Name,Date\nDay #1,2030-03-04\n\"Day #2\",2030-06-07\nC# day,2030-07-01\nTeam # one,2030-08-01", want: "2030-03-04 2030-06-07 2030-07-01 2030-08-01"},
	{text: "Day #1 2030-03-04\nDay # 2 2030-03-05 # was 2029-01-01", want: "2030-03-04 2030-03-05"},
	{text: "Closed # as of 2029-01-01\n#2030-01-02\n#Easter,2030-04-21\n\"# saved by Excel, 2029-01-01\"\n2030-01-01,a # moved,2030-01-03", want: "2030-01-01"},
	{text: "#1 day,2030-03-04\nb,2030-03-05", want: "2030-03-05", warnings: []string{"1: comment"}},

	// notations
	{text: "\x93\xfa\x95t,\x96\xbc\x8f\xcc\r\n1955/1/1,\x8c\xb3\x93\xfa\r\n2030/5/1,\x83|\r\n", want: "2030-05-01"}, // Shift JIS
	{text: "2030.05.01.\n2030. 5. 2.\n2030年5月3日(金)\n2030년 5월 4일\n20300505 Sunday", want: "2030-05-01..2030-05-05"},
	{text: "1 May 2030\nThursday, May 2, 2030\n03-MAY-2030,x\n4th of May 2030\n2030-May-05\nSept. 1st, 2030", want: "2030-05-01..2030-05-05 2030-09-01"},
	{text: "2030-05-01T00:00:00Z\n2030-05-02 00:00:00+02:00\n2030/5/3 0:00\n5/14/2030 12:00:00 AM", want: "2030-05-01..2030-05-03 2030-05-14"},
	{text: "01.05.2030;1. Mai\n25.12.2030;1. Weihnachtstag", want: "2030-05-01 2030-12-25"},
	{text: "01/05/2030\n12/25/2030", want: "2030-01-05 2030-12-25"},
	{text: "01/01/2030", want: "2030-01-01"},
	{text: "2099-12-25\n2100-01-01\n2100-12-25", want: "2099-12-25", warnings: []string{"2: after 2099"}},

	{text: "Start,End\n2030-05-01,6. Mai 2030\n2030-06-01,46393\n2030-07-01,\n2030-08-01,-\n2030-09-01,17:00",
		want: "2030-05-01 2030-06-01 2030-07-01 2030-08-01 2030-09-01", warnings: []string{"2: only the first day", "3: only the first day"}},
	// other columns
	{text: "Id;Day;Name\n0a1b2c3d-4e57-4123-89ab-0123456789ab;2030-05-01;a, b", want: "2030-05-01"},
	{text: "_id,Date,Name,Information,More Information\n1,20300501,a,\"Since 12 March 1913, see\n\"\"Act 2008\"\"\",https://example.org/2019/01/02/\n" +
		"2,TBC,b,It was on 27 September 2029,\n3,20300502,c,Moved from 2030-05-03,", want: "2030-05-01 2030-05-02", warnings: []string{"4: no date"}},
	{text: "20300101,2030-05-01,founded on 3 May 1990,v1.2.3", want: "2030-05-01"},
	{text: "date\tname\tupdated_at\n2030-05-01\ta, b\t2029-11-03T10:11:12Z", want: "2030-05-01"},
	{text: "2030-05-01,\"open\n2030-05-02,5\"\n2030-05-03,\"\n2030-05-04,\"", want: "2030-05-01..2030-05-04"},
	{text: "StartDate;Name;EndDate\n2030-08-01;Day #1;2030-08-14\n2030-10-03;b;\n2030-12-24;c;2030-12-25", want: "2030-08-01..2030-08-14 2030-10-03 2030-12-24..2030-12-25"},
	{text: "Subject,Start Date,End Date\na,12/25/2030,12/25/2030", want: "2030-12-25"},

	// titles, headers and footers
	{text: "Public holidays 2030/31,\nDay,Name\n2030-05-01,a\nDay,Name\n2031-05-01,a", want: "2030-05-01 2031-05-01"},
	{text: "Table 1,\nExported on 2029-11-03,\n\nDate,ISO 3166-2\n2030-05-01,a\nSource: ministry,", want: "2030-05-01", warnings: []string{"2: title", "6: no date"}},
	{text: "Christmas 2030-12-25\nDate,Name\n2031-12-25,a", want: "2031-12-25", warnings: []string{"1: title"}},
	{text: "Name,Date\nEaster,\nChristmas,2030-12-25", want: "2030-12-25", warnings: []string{"2: no date"}},
}

var badLists = []badDateFile{
	{"\n", "1: empty"},
	{"Not Found", "1: no date"},
	{"25 Dec\n2030-12-26", "1: no date"},
	{"1. Mai 2030\n2030-12-26", "1: no date"},
	{"2030-12-26\nEaster", "2: no date"},
	{"Date,Name\n2030-12-26,a\n47842,b", "3: spreadsheet's serial date"},
	{"2030-08-01 - 2030-08-14", "1: more than one"},
	{"Date,Observed\n2027-12-25,2027-12-27", "2: more than one"},
	{"Date,Name\n20300501,moved from 2030-05-02", "2: more than one"},
	{"2030-12-24-26", "1: not a date"},
	{"2030/12/24-26", "1: not a date"},
	{"2030-02-30", "1: not a date"},
	{"2030-12-24T23:00:00Z", "1: not a date"},
	{"2100-01-01", "1: not a date"},
	{"2030-01-01\n2573-01-01", "2: between 1970 and 2099"},
	{"*-12-24..2030-12-26", "1: not a date"},
	{"01/05/2030\n02/05/2030", "1: the day or the month"},
	{"25.12.2030\n01/05/2030", "2: the day or the month"},
	{"25/12/2030\n12/26/2030", "1: with the month first"},
	{"25/12/30", "1: two digits"},
	{"24.-26.12.2030", "1: other numbers"},
	{"24-26 December 2030", "1: other numbers"},
	{"2030/12/29～1/3", "1: other numbers"},
	{"Start,End\n2030-12-25,2030-12-26\n2030-05-01,2030-05-02", "2: exclusive"},
	{"Start,End\n2030-12-25,2030-12-20", "2: ends before"},
}

func TestLists(t *testing.T) {
	checkFiles(t, lists)
	checkBadFiles(t, badLists)
}

// Taiwan's official table has a row for every day, and a column that marks the holidays.
func TestTableOfAllDays(t *testing.T) {
	var table, list strings.Builder
	for day := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC); day.Year() == 2030; day = day.AddDate(0, 0, 1) {
		table.WriteString(day.Format("20060102,Mon,0\n"))
		list.WriteString(day.Format("2006-01-02\n"))
	}
	checkBadFiles(t, []badDateFile{{table.String(), "365: every day"}})
	checkFiles(t, []dateFile{{text: list.String(), want: "2030-01-01..2030-12-31"}})
}
