package timetext

import (
	"errors"
	"testing"
	"time"
)

func TestParseDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"90s": 90 * time.Second, "1h30m": 90 * time.Minute, "7d": 7 * day, "2w": 14 * day, "1.5d": 36 * time.Hour,
		"1d12h": 36 * time.Hour, "250ms": 250 * time.Millisecond, "0s": 0, ".5m": 30 * time.Second,
	} {
		if got, err := ParseDuration(text); got != want || err != nil {
			t.Errorf("%q: got %v, %v, want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "0", "90", "d", "-1h", "+1h", "1h-5m", "1h30", "1 h", "1y", "1M", "1..5s", ".s", "1e3s", "7days"} {
		if got, err := ParseDuration(text); !errors.Is(err, errDuration) {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"200000d", "100000d100000d", "99999999999999999999s"} {
		if got, err := ParseDuration(text); !errors.Is(err, errTooLong) {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
}

func TestFormatDuration(t *testing.T) {
	for _, text := range []string{"0s", "7d", "1h30m", "1d1s", "1m1.5s", "250ms"} {
		if d, _ := ParseDuration(text); FormatDuration(d) != text {
			t.Errorf("%q became %q", text, FormatDuration(d))
		}
	}
}

func TestParseTime(t *testing.T) {
	now := time.Date(2026, 3, 10, 8, 0, 0, 0, time.FixedZone("", 3600))
	for text, want := range map[string]string{
		"now":                       "2026-03-10T07:00:00Z",
		"2h":                        "2026-03-10T05:00:00Z",
		"30d":                       "2026-02-08T07:00:00Z",
		"02:00":                     "2026-03-10T01:00:00Z",
		"23:00:05":                  "2026-03-09T22:00:05Z",
		"2026-03-01":                "2026-02-28T23:00:00Z",
		"2026-03-01 02:00":          "2026-03-01T01:00:00Z",
		"2026-03-01 02:00:05Z":      "2026-03-01T02:00:05Z",
		"2026-03-01T02:00:05.5Z":    "2026-03-01T02:00:05.5Z",
		"2026-03-01T02:00:00-05:00": "2026-03-01T07:00:00Z",
	} {
		if got, err := ParseTime(text, now); err != nil || got.UTC().Format(time.RFC3339Nano) != want {
			t.Errorf("%q: got %v, %v, want %s", text, got, err, want)
		}
	}
	for _, text := range []string{"", "yesterday", "2026-02-30", "25:00", "-2h", "12", "0001-01-01", "9999-01-01", "30000d"} {
		if got, err := ParseTime(text, now); err == nil {
			t.Errorf("%q: got %v", text, got)
		}
	}
}

func TestParseEnd(t *testing.T) {
	now := time.Date(2026, 3, 10, 3, 0, 0, 0, time.UTC)
	for _, c := range [][3]string{
		{"02:00", "04:00", "10 04:00"}, {"01:00", "02:00", "10 02:00"}, {"04:00", "05:00", "09 05:00"}, {"23:00", "04:00", "10 04:00"},
		{"1h", "2h", "10 01:00"}, {"02:00", "2026-03-09 04:00", "09 04:00"},
	} {
		start, _ := ParseTime(c[0], now)
		if end, err := ParseEnd(c[1], start, now); err != nil || end.Format("02 15:04") != c[2] {
			t.Errorf("%v: got %v, %v", c, end, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{"1h30m", "1.5w", "106751d", "1µs", "2026-03-01 02:00", "02:00"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if d, err := ParseDuration(text); err == nil {
			if d < 0 {
				t.Errorf("%q was parsed as the negative duration %v", text, d)
			}
			again, err := ParseDuration(FormatDuration(d))
			if err != nil {
				t.Fatalf("parsing %q again after formatting: %v", text, err)
			}
			if again != d {
				t.Errorf("%q after formatting: got %v, want %v", text, again, d)
			}
		}
		if at, err := ParseTime(text, time.Unix(1e9, 0)); err == nil && !time.Unix(0, at.UnixNano()).Equal(at) {
			t.Errorf("%q is %v, which does not fit into nanoseconds", text, at)
		}
	})
}
