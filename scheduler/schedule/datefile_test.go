package schedule

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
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
		assert.NoError(t, err, "reading %q", c.text)
		if !reflect.DeepEqual(set.Dates(), datesOf(t, strings.Fields(c.want)...)) {
			t.Errorf("dates of %q:\ngot  %s\nwant %s", c.text, firstDays(&set), c.want)
		}
		if !slices.EqualFunc(warnings, c.warnings, matches) {
			t.Errorf("warnings for %q:\ngot  %q\nwant %q", c.text, warnings, c.warnings)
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
	require.NoError(t, err)
	require.Len(t, warnings, maxDateWarnings+1, "warnings")
	assert.Equal(t, 23, warnings[maxDateWarnings].Line, "line of the last warning")
	assert.Contains(t, warnings[maxDateWarnings].Reason, "80 more", "last warning")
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
			t.Fatalf("got the error %#v, want a *DateError", err)
		}
		for _, m := range messages {
			switch lines := strings.Count(text, "\n") + 1; {
			case m.Hint == "":
				t.Fatalf("the message %q lacks a hint", m)
			case m.Line < 1 || m.Line > lines:
				t.Fatalf("the message %q refers to line %d, want 1 to %d", m, m.Line, lines)
			case strings.Contains(m.Reason, "\n"):
				t.Fatalf("got the reason %q, want a single line", m.Reason)
			case len(m.Reason) > 1000:
				t.Fatalf("the reason has %d bytes, want at most 1000", len(m.Reason))
			}
		}
		if _, other := windows.AddFile(strings.ReplaceAll(text, "\n", "\r\n")); (other == nil) != (err == nil) || windows != set {
			t.Fatalf("got %s, %v; with CRLF %s, %v", firstDays(&set), err, firstDays(&windows), other)
		}
	})
}
