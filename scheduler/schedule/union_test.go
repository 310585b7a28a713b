package schedule

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func datesOf(t rapid.TB, texts ...string) *Dates {
	t.Helper()
	var set DateSet
	for _, text := range texts {
		if err := set.Add(text); err != nil {
			t.Fatal(err)
		}
	}
	return set.Dates()
}

// TestUnionAndExcept compares with the merged and filtered firings of the single schedules,
// around changes of the clock.
func TestUnionAndExcept(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := rapid.SampledFrom(changes()).Draw(t, "change")
		fields, reach := 5, 2*secondsPerDay
		if rapid.Bool().Draw(t, "seconds") {
			fields, reach = 7, 3600
		}
		from := c.at.Add(time.Duration(rapid.IntRange(-reach, 1800).Draw(t, "from")) * time.Second)
		to := from.Add(2 * time.Duration(reach) * time.Second)
		var excluded []string
		for _, day := range rapid.SliceOfN(rapid.IntRange(-2, 2), 0, 3).Draw(t, "except") {
			excluded = append(excluded, c.at.AddDate(0, 0, day).Format(time.DateOnly))
		}
		var parts []*Schedule
		var all []time.Time
		for range rapid.IntRange(1, 4).Draw(t, "parts") {
			o := drawSchedule(t, fields, 3, 8, 9)
			p, err := Parse(o.text, o.rule)
			if err != nil {
				t.Fatal(err)
			}
			firings, _ := p.Newest(from, to, c.loc, 2*reach)
			parts, all = append(parts, p), append(all, firings...)
		}
		s, err := Union(parts...)
		if err != nil {
			t.Fatal(err)
		}
		s = s.Except(datesOf(t, excluded...))
		slices.SortFunc(all, time.Time.Compare)
		want := slices.DeleteFunc(slices.Compact(all), func(at time.Time) bool {
			out := slices.Contains(excluded, at.In(c.loc).Format(time.DateOnly))
			if At(at).Fires(s, c.loc) == out {
				t.Fatalf("Fires(%v) = %v", at, out)
			}
			return out
		})
		var got []time.Time
		for at := s.Next(from, c.loc); !at.IsZero() && !at.After(to); at = s.Next(at, c.loc) {
			got = append(got, at)
		}
		back, _ := s.Newest(from, to, c.loc, len(want)+1)
		if n := s.Count(from, to, c.loc); n != int64(len(want)) || difference(got, want)+difference(back, want) != "" {
			t.Fatalf("%s: count %d, want %d; Next: %s; Prev: %s", s, n, len(want), difference(got, want), difference(back, want))
		}
	})
}

// A clock that starts in 1970 and is then set makes the timetable count billions of firings.
func TestUnionCountsDecades(t *testing.T) {
	s, err := Union(mustParse(t, "*/2 * * * * * *", ""), mustParse(t, "*/3 * * * * * *", ""))
	if err != nil {
		t.Fatal(err)
	}
	from, to := time.Unix(-1, 0), time.Unix(endCivil-1, 0)
	if got, want := s.Except(datesOf(t, "*-12-25")).Count(from, to, nil), int64(endDay-130)*24*60*40; got != want {
		t.Errorf("got %d, want %d", got, want)
	}
	if never := s.Except(datesOf(t, "*-01-01..*-12-31")); !never.NeverFires(from, nil) || !never.Prev(to, nil).IsZero() {
		t.Error("it fires although all dates are excluded")
	}
}

func TestExceptOfEvery(t *testing.T) {
	s := mustParse(t, "@every 12h", "").Except(datesOf(t, "2030-12-25..2030-12-26"))
	from := time.Date(2030, 12, 24, 12, 0, 0, 0, time.UTC)
	got := Upcoming(s, time.FixedZone("", -3600), from, 3)
	require.Len(t, got, 3, "upcoming firings")
	assert.Equal(t, 12*time.Hour, got[0].At.Sub(from), "time until the first firing")
	assert.Equal(t, 72*time.Hour, got[1].At.Sub(from), "time until the second firing")
	assert.Empty(t, got[0].Note, "note of the first firing")
	assert.Equal(t, "except leaves out 2030-12-25 to 2030-12-26", got[1].Note, "note of the second firing")
	assert.Empty(t, got[2].Note, "note of the third firing")
}

// The canonical text is part of job-set IDs, which nodes of different versions compare.
func TestCanonicalOfUnionAndExcept(t *testing.T) {
	s, err := Union(mustParse(t, "0 6 * * *", ""), mustParse(t, "@weekly", ""))
	if err != nil {
		t.Fatal(err)
	}
	const want = "0 0 0 * * 0 *; 0 0 6 * * * * except 8aa3f094bc3a064871c4a7e8313d49bd"
	if got := s.Except(datesOf(t, "2030-12-25")).Canonical(); got != want {
		t.Errorf("got %q", got)
	}
}

// Count agrees with Next, which finds no firing before 1970.
func TestEveryCountsNothingBefore1970(t *testing.T) {
	if n := mustParse(t, "@every 7h", "").Count(time.Unix(-7200, 0), time.Unix(-3600, 0), nil); n != 0 {
		t.Errorf("got %d", n)
	}
}
