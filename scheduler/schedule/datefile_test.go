package schedule

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

// dateFile is a file that can be read.
type dateFile struct {
	text     string
	want     string   // entries for DateSet.Add, separated by spaces
	warnings []string // "LINE: part of the reason"
}

// badDateFile is a file that is rejected.
type badDateFile struct {
	text string
	want string // "LINE: part of the reason"
}

func matches(got *DateError, want string) bool {
	line, reason, _ := strings.Cut(want, ": ")
	return fmt.Sprint(got.Line) == line && strings.Contains(got.Reason, reason)
}

// firstDays lists the first days of a set, for messages.
func firstDays(s *DateSet) (days []string) {
	for day := int64(0); day < endDay && len(days) < 20; day++ {
		if s.has(day) {
			days = append(days, time.Unix(day*secondsPerDay, 0).UTC().Format(time.DateOnly))
		}
	}
	return days
}

func checkFiles(t *testing.T, files []dateFile) {
	t.Helper()
	for _, c := range files {
		var set DateSet
		warnings, err := set.AddFile(c.text)
		if err != nil || !reflect.DeepEqual(set.Dates(), datesOf(t, strings.Fields(c.want)...)) || !slices.EqualFunc(warnings, c.warnings, matches) {
			t.Errorf("%q:\nwant %s, warnings %q\ngot  %s, warnings %q, error %v", c.text, c.want, c.warnings, firstDays(&set), warnings, err)
		}
	}
}

func checkBadFiles(t *testing.T, files []badDateFile) {
	t.Helper()
	for _, c := range files {
		_, err := new(DateSet).AddFile(c.text)
		if bad, ok := errors.AsType[*DateError](err); !ok || !matches(bad, c.want) {
			t.Errorf("%.300q: got %#v, want %q", c.text, err, c.want)
		}
	}
}

func TestManyWarningsAreCounted(t *testing.T) {
	warnings, err := new(DateSet).AddFile("Date,Name\n2030-01-01,a\n" + strings.Repeat("TBC,b\n", 100))
	if err != nil || len(warnings) != maxDateWarnings+1 || !matches(warnings[maxDateWarnings], "23: 80 more") {
		t.Errorf("warnings %q, error %v", warnings, err)
	}
}

// Every message has a line of the file and a hint, and Windows line ends change nothing.
func FuzzAddFile(f *testing.F) {
	for _, c := range slices.Concat(lists, calendars) {
		f.Add(c.text)
	}
	for _, c := range slices.Concat(badLists, badCalendars) {
		f.Add(c.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var set, windows DateSet
		messages, err := set.AddFile(text)
		if bad, ok := errors.AsType[*DateError](err); ok {
			messages = append(messages, bad)
		} else if err != nil {
			t.Fatalf("%#v", err)
		}
		for _, m := range messages {
			if m.Hint == "" || m.Line < 1 || m.Line > strings.Count(text, "\n")+1 || strings.Contains(m.Reason, "\n") || len(m.Reason) > 1000 {
				t.Fatalf("%#v", m)
			}
		}
		if _, other := windows.AddFile(strings.ReplaceAll(text, "\n", "\r\n")); (other == nil) != (err == nil) || windows != set {
			t.Fatalf("got %s, %v; with CRLF %s, %v", firstDays(&set), err, firstDays(&windows), other)
		}
	})
}
