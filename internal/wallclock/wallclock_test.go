package wallclock

import (
	"testing"
	"testing/synctest"
	"time"
)

const day = 24 * time.Hour

// withClock runs a test with a Clock whose offset from the true time it can set.
func withClock(t *testing.T, offset time.Duration, test func(c *Clock, set func(time.Duration))) {
	synctest.Test(t, func(*testing.T) {
		c := New(func() (wall, monotonic time.Time) { return time.Now().Add(offset), time.Now() })
		test(c, func(to time.Duration) {
			c.Now()
			offset = to
			c.Now()
		})
	})
}

func TestStepsDoNotChangeADuration(t *testing.T) {
	for name, offsets := range map[string][]time.Duration{
		"ahead":                  {0, day},
		"behind":                 {0, -day},
		"ahead and corrected":    {0, 400 * day, 0},
		"behind and corrected":   {0, -day, 0},
		"started ahead":          {day, 0},
		"started in 1970":        {-30 * 365 * day, 0},
		"passes the event again": {0, -90 * time.Minute, -90 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			withClock(t, offsets[0], func(c *Clock, set func(time.Duration)) {
				event, began := c.Now(), time.Now()
				for _, offset := range offsets[1:] {
					<-time.After(time.Hour)
					set(offset)
					if got, want := c.Now().Sub(c.Adjust(event)), time.Since(began); got != want {
						t.Errorf("with the offset %s, the event is %s old, want %s", offset, got, want)
					}
				}
			})
		})
	}
}

func TestCorrectionKeepsTheTimestampsOfAnEarlierProcess(t *testing.T) {
	for _, offset := range []time.Duration{day, -30 * 365 * day} {
		withClock(t, offset, func(c *Clock, set func(time.Duration)) {
			event := time.Now().Add(-time.Hour)
			set(0)
			if got := c.Adjust(event); !got.Equal(event) {
				t.Errorf("after the offset %s: got %s, want %s", offset, got, event)
			}
		})
	}
}

func TestCorrectionKeepsTheTimestampsOfOtherMachines(t *testing.T) {
	withClock(t, 3*time.Hour, func(c *Clock, set func(time.Duration)) {
		<-time.After(day)
		event := time.Now().Add(-10 * time.Minute)
		set(0)
		c.MarkForeign(event)
		if got := c.Adjust(event); !got.Equal(event) {
			t.Errorf("got %s, want %s", got, event)
		}
	})
}

func TestNextDue(t *testing.T) {
	hourly := func(after time.Time) time.Time { return after.Truncate(time.Hour).Add(time.Hour) }
	for beforeStep, want := range map[time.Duration]time.Duration{10 * time.Minute: -50 * time.Minute, 70 * time.Minute: 10 * time.Minute} {
		withClock(t, 0, func(c *Clock, set func(time.Duration)) {
			event := c.Now()
			<-time.After(beforeStep)
			set(day)
			corrections := c.Corrections(func(visit func(...time.Time)) { visit(event) })
			if _, due := corrections.NextDue(event, hourly); c.Now().Sub(due) != want {
				t.Errorf("with a step after %s, the firing has been due for %s, want %s", beforeStep, c.Now().Sub(due), want)
			}
		})
	}
}
