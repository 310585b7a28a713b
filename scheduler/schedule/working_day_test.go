package schedule

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// office is a naive reference for moved schedules. Days are midnights in UTC.
type office struct {
	direction Direction
	holidays  map[time.Time]bool
}

func randomOffice(r *rand.Rand, around time.Time, directions ...Direction) office {
	o := office{directions[r.IntN(len(directions))], map[time.Time]bool{}}
	for range r.IntN(12) {
		first := r.IntN(30) - 15
		for i := range 1 + r.IntN(3) {
			o.holidays[around.AddDate(0, 0, first+i)] = true
		}
	}
	return o
}

// dayFor returns the day on which the firings of a day are due, and whether they are due at all.
func (o office) dayFor(day time.Time) (time.Time, bool) {
	step := map[Direction]int{PreviousWorkingDay: -1, NextWorkingDay: 1}[o.direction]
	for step != 0 && (o.holidays[day] || day.Weekday() == time.Saturday || day.Weekday() == time.Sunday) {
		day = day.AddDate(0, 0, step)
	}
	return day, !o.holidays[day]
}

func (o office) schedule(t *testing.T, lines ...string) *Schedule {
	t.Helper()
	var parts []*Schedule
	for _, line := range lines {
		part, err := Parse(line, DayMatchAnd)
		require.NoError(t, err)
		parts = append(parts, part)
	}
	s, err := Union(parts...)
	require.NoError(t, err)
	var dates DateSet
	for day := range o.holidays {
		require.NoError(t, dates.Add(day.Format(time.DateOnly)))
	}
	return s.OnWorkingDays(o.direction).Except(dates.Dates())
}

// dayFields are the three day fields of a schedule, with their meaning.
var dayFields = []struct {
	text  string
	match func(time.Time) bool
}{
	{"* * *", func(time.Time) bool { return true }},
	{"L * *", func(d time.Time) bool { return d.AddDate(0, 0, 1).Day() == 1 }},
	{"1,22,25 * *", func(d time.Time) bool { return d.Day() == 1 || d.Day() == 22 || d.Day() == 25 }},
	{"* * sun", func(d time.Time) bool { return d.Weekday() == time.Sunday }},
	{"* * thu,sat", func(d time.Time) bool { return d.Weekday() == time.Thursday || d.Weekday() == time.Saturday }},
	{"1 1 * 2012", func(d time.Time) bool { return d.Year() == 2012 && d.YearDay() == 1 }},
}

// Most of these clocks change on a working day, and some at midnight. Samoa has skipped a whole Friday.
var clockChanges = [][2]string{
	{"Asia/Jerusalem", "2027-03-26"}, {"Africa/Cairo", "2024-04-26"}, {"Africa/Cairo", "2024-10-31"}, {"Asia/Tehran", "2021-03-22"},
	{"Asia/Tehran", "2021-09-21"}, {"Pacific/Apia", "2011-12-30"}, {"Europe/Berlin", "2027-10-31"}, {"America/New_York", "2027-03-14"},
}

func TestMovedSchedulesMatchNaiveReference(t *testing.T) {
	const step = 30 * time.Minute
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 0))
		change := clockChanges[r.IntN(len(clockChanges))]
		loc, err := time.LoadLocation(change[0])
		require.NoError(t, err)
		around, err := time.Parse(time.DateOnly, change[1])
		require.NoError(t, err)
		o := randomOffice(r, around, PreviousWorkingDay, NextWorkingDay)
		from, until := around.AddDate(0, 0, -12), around.AddDate(0, 0, 12)

		var lines []string
		var want []time.Time
		for range 1 + r.IntN(2) {
			days, hour, fixed := dayFields[r.IntN(len(dayFields))], []int{0, 2, 18, 23}[r.IntN(4)], r.IntN(3) > 0
			minutes := map[bool]string{true: "0,30", false: "*/30"}[fixed]
			lines = append(lines, fmt.Sprintf("%s %d %s", minutes, hour, days.text))
			due := map[time.Time]bool{} // wall times
			for day := from.AddDate(0, -2, 0); day.Before(until.AddDate(0, 2, 0)); day = day.AddDate(0, 0, 1) {
				if moved, _ := o.dayFor(day); days.match(day) {
					at := moved.Add(time.Duration(hour) * time.Hour)
					due[at], due[at.Add(step)] = true, true
				}
			}
			wallAt := func(at time.Time) time.Time {
				_, offset := at.In(loc).Zone()
				return at.Add(time.Duration(offset) * time.Second)
			}
			for at, shown := from.Add(step), wallAt(from); !at.After(until); at = at.Add(step) {
				fires := !fixed && due[wallAt(at)]
				for ; fixed && shown.Before(wallAt(at)); shown = shown.Add(step) {
					fires = fires || due[shown.Add(step)]
				}
				if fires {
					want = append(want, at)
				}
			}
		}
		slices.SortFunc(want, time.Time.Compare)
		want = slices.Compact(want)

		about := fmt.Sprintf("seed %d: %q, %s, near %v", seed, lines, o.direction, change)
		s, err := o.schedule(t, lines...).Save().Restore()
		require.NoError(t, err, about)
		var got []time.Time
		for at := s.Next(from, loc); !at.IsZero() && !at.After(until); at = s.Next(at, loc) {
			got = append(got, at)
		}
		require.Equal(t, want, got, "firings of %s", about)
		require.Equal(t, int64(len(want)), s.Count(from, until, loc), "count of %s", about)
		for i, at := range want {
			require.True(t, At(at).Fires(s, loc), "%s should fire at %s", about, at)
			if i > 0 {
				require.Equal(t, want[i-1], s.Prev(at.Add(-time.Second), loc), "previous firing of %s", about)
			}
		}
	}
}

// The reference follows each origin from its old to its new instant. Displaced must agree even without the old holidays.
func TestDisplacedMatchesNaiveReference(t *testing.T) {
	around := time.Date(2027, time.May, 28, 0, 0, 0, 0, time.UTC)
	instantsOf := func(s *Schedule, periods []Period) (list []time.Time) {
		for _, p := range periods {
			for at := p.First; !at.IsZero() && !at.After(p.Last); at = s.Next(at, nil) {
				list = append(list, at)
			}
		}
		return list
	}
	displaced := 0
	for seed := range uint64(3000) {
		r := rand.New(rand.NewPCG(seed, 1))
		before := randomOffice(r, around, "", PreviousWorkingDay, NextWorkingDay)
		after := randomOffice(r, around, PreviousWorkingDay, NextWorkingDay)
		days, hours, field := dayFields[r.IntN(5)], []time.Duration{18}, "18"
		if days.text == "L * *" {
			hours, field = []time.Duration{9, 18}, "9,18"
		}
		old, edited := before.schedule(t, "0 "+field+" "+days.text), after.schedule(t, "0 "+field+" "+days.text)
		now := around.Add(time.Duration(r.IntN(240)-120) * time.Hour)
		position := Position{Schedule: old, Decided: old.Prev(now, nil), Next: old.Next(now, nil)}
		if seed%2 == 0 {
			position.Schedule = old.Plain()
		}

		hasDecided, hasOpen := map[time.Time]bool{}, map[time.Time]bool{}
		hasRun, isTaken := map[time.Time]bool{}, map[time.Time]bool{}
		for day := around.AddDate(0, -3, 0); day.Before(around.AddDate(0, 3, 0)); day = day.AddDate(0, 0, 1) {
			oldDay, _ := before.dayFor(day)
			newDay, _ := after.dayFor(day)
			for _, hour := range hours {
				if isDecided := !oldDay.Add(hour * time.Hour).After(position.Decided); days.match(day) && isDecided {
					oldAt, newAt := oldDay.Add(hour*time.Hour), newDay.Add(hour*time.Hour)
					isAbsorbed := isTaken[oldAt] && before.direction == PreviousWorkingDay
					hasDecided[newAt], hasRun[newAt], isTaken[oldAt] = true, hasRun[newAt] || !isAbsorbed, true
				} else if days.match(day) {
					hasOpen[newDay.Add(hour*time.Hour)] = true
				}
			}
		}
		var wantRepeated, wantPassed []time.Time
		for at := range hasDecided {
			if at.After(now) && !hasOpen[at] && hasRun[at] {
				wantRepeated = append(wantRepeated, at)
			}
		}
		for at := range hasOpen {
			if !at.After(now) && !hasDecided[at] {
				wantPassed = append(wantPassed, at)
			}
		}
		repeated, passed := edited.Displaced(position, now, nil)
		require.ElementsMatch(t, wantRepeated, instantsOf(edited, repeated), "repeated firings of seed %d", seed)
		require.ElementsMatch(t, wantPassed, instantsOf(edited, passed), "passed firings of seed %d", seed)
		displaced += len(repeated) + len(passed)
	}
	assert.Greater(t, displaced, 300, "periods in all seeds")
}

func TestDisplacedJoinsManyFirings(t *testing.T) {
	friday := time.Date(2027, time.May, 28, 0, 0, 0, 0, time.UTC)
	old := office{direction: PreviousWorkingDay}.schedule(t, "* * 29 * *")
	now := friday.Add(2 * time.Hour)
	repeated, passed := old.OnWorkingDays("").Displaced(Position{Schedule: old, Decided: now, Next: old.Next(now, nil)}, now, nil)
	assert.Equal(t, []Period{{friday.AddDate(0, 0, 1), now.AddDate(0, 0, 1), 121}}, repeated, "repeated firings")
	assert.Empty(t, passed, "passed firings")
}

func TestFiringThatHasNotRunIsNotRepeated(t *testing.T) {
	tuesday := time.Date(2027, time.January, 5, 0, 0, 0, 0, time.UTC)
	firing, now := tuesday.Add(9*time.Hour), tuesday.Add(12*time.Hour)

	t.Run("the holidays of a daily job are removed", func(t *testing.T) {
		holidays := map[time.Time]bool{tuesday.AddDate(0, 0, 1): true, tuesday.AddDate(0, 0, 2): true}
		old := office{PreviousWorkingDay, holidays}.schedule(t, "0 9 * * mon-fri")
		edited := office{direction: PreviousWorkingDay}.schedule(t, "0 9 * * mon-fri")
		repeated, _ := edited.Displaced(Position{Schedule: old, Decided: firing, Next: old.Next(now, nil)}, now, nil)
		assert.Empty(t, repeated, "repeated firings")
	})
	t.Run("the firing was skipped", func(t *testing.T) {
		old := office{direction: NextWorkingDay}.schedule(t, "0 9 5 * *")
		edited := office{NextWorkingDay, map[time.Time]bool{tuesday: true}}.schedule(t, "0 9 5 * *")
		position := Position{Schedule: old, Decided: firing, Next: old.Next(now, nil)}
		repeated, _ := edited.Displaced(position, now, nil)
		assert.Len(t, repeated, 1, "repeated firings after a run")
		position.IdleSince = firing
		repeated, _ = edited.Displaced(position, now, nil)
		assert.Empty(t, repeated, "repeated firings without a run")
	})
}

func TestUpcomingNamesTheOrigin(t *testing.T) {
	holiday := time.Date(2027, time.May, 31, 0, 0, 0, 0, time.UTC)
	s := office{PreviousWorkingDay, map[time.Time]bool{holiday: true}}.schedule(t, "0 18 LW * *")
	list := Upcoming(s, nil, holiday.AddDate(0, 0, -10), 2)
	require.Len(t, list, 2, "firings")
	assert.Equal(t, "moved from 2027-05-31", list[0].Note, "note of May")
	assert.Empty(t, list[1].Note, "note of June")
}
