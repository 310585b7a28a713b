package schedule

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Every input returns a consistent schedule, or an error with a valid offset.
func FuzzParseSchedule(f *testing.F) {
	for _, text := range []string{
		"* * * * *", "*/5 0-23/2 1,15,L jan-mar mon-fri", "0 30 6 L-3,15W * 1#2,L5 2026-2099", "0 0 30 2 *", "0 0 29 2 1 *",
		"@daily", "@every 1h30m", "@reboot", "@Daily", "*/60 * * * *", "0 30 6 * * *", "* * * * fri-mon", "0 2,3 Z1-3 * ?",
		"\"0 5 * * *\"", "* * * *", "0 0 LW * *", "İ * * * *", "\xff * * * *", "* * * * 0-0", "@every 2562047h", "59-0/61,,",
	} {
		f.Add(text, false, int64(1774745940))
		f.Add(text, true, int64(4102444790))
	}
	zones := []*time.Location{time.UTC, testutil.Zone(f, "Europe/Berlin"), testutil.Zone(f, "Australia/Lord_Howe"), testutil.Zone(f, "Pacific/Apia")}
	f.Fuzz(func(t *testing.T, text string, or bool, unix int64) {
		rule := DayMatchAnd
		if or {
			rule = DayMatchOr
		}
		s, err := Parse(text, rule)
		if err != nil {
			var e *Error
			switch {
			case !errors.As(err, &e):
				t.Fatalf("got the error %#v, want an *Error", err)
			case e.Reason == "":
				t.Fatalf("the error %#v lacks a reason", e)
			case e.Text != text:
				t.Fatalf("the error quotes %q, want %q", e.Text, text)
			case e.Offset < 0 || e.Offset > len(text):
				t.Fatalf("offset %d is outside %q", e.Offset, text)
			case !strings.HasPrefix(text[e.Offset:], e.Value):
				t.Fatalf("%q is not at offset %d of %q", e.Value, e.Offset, text)
			case len(err.Error()) > 2000:
				t.Fatalf("the message has %d bytes, want at most 2000", len(err.Error()))
			}
			return
		}
		if n := len(s.Canonical()); n == 0 || n > 2000 {
			t.Fatalf("the canonical text of %q has %d bytes, want 1 to 2000", text, n)
		}
		if s.String() != text {
			t.Fatalf("the schedule prints as %q, want %q", s, text)
		}
		from := time.Unix(unix%(1<<33), 0)
		for _, loc := range zones {
			at := s.Next(from, loc)
			if at.IsZero() {
				if n := s.Count(from, from.AddDate(300, 0, 0), loc); n != 0 {
					t.Fatalf("%q in %s never fires after %v, but counts %d", text, loc, from, n)
				}
				continue
			}
			if !at.After(from) || at.Nanosecond() != 0 {
				t.Fatalf("%q in %s: %v follows %v", text, loc, at, from)
			}
			if got := s.Prev(at, loc); !got.Equal(at) {
				t.Fatalf("%q in %s: at the firing %v the last one is %v", text, loc, at, got)
			}
			if got := s.Prev(at.Add(-1), loc); got.After(from) {
				t.Fatalf("%q in %s: %v lies between %v and the next firing %v", text, loc, got, from, at)
			}
			if n := s.Count(from, at, loc); n != 1 {
				t.Fatalf("%q in %s: %d firings after %v up to the next one, %v", text, loc, n, from, at)
			}
			Upcoming(s, loc, from, 3)
		}
	})
}
