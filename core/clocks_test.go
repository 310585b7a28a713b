package core

import (
	"bytes"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// The clocks are hours or days ahead for a while, several times. Each firing starts once: early, or on time.
func TestFiringsStartOnceAroundWrongClocks(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		between := func(low, high Time) Time { return Time(rapid.Int64Range(int64(low), int64(high)).Draw(t, "number")) }
		var s State
		c, in, started := hourly("j", 2), owner(100*hour+1), make(map[Time]bool)
		c.Jobs[0].OnMissed, c.MaxWaiting, c.SingleNode = OnMissed(between(0, 2)), 3, between(0, 1) == 1
		plan := func(now Time) {
			in.Now, in.Agent.Started = now, min(in.Agent.Started, now)
			ran, _ := drain(c, &s, in)
			for _, at := range ran {
				if started[at*hour] {
					t.Fatalf("hour %d started twice", at)
				}
				started[at*hour] = true
			}
			in.Requests = nil
		}
		edit := func() {
			every := rapid.SampledFrom([]hours{1, 2, 3, 24}).Draw(t, "schedule")
			c.Previous, c.Timetable, c.Loaded = c.Timetable, Timetable{every, 1 + uint64(every)}, in.Now
			if between(0, 1) == 1 { // with a restart
				c.Previous, in.Agent.Started = Timetable{}, in.Now
			}
			plan(in.Now)
		}
		backfill := func() {
			in.Requests = []Request{{ID: uint64(in.Now), Action: Backfill, Job: "j", Firing: c.Timetable.Prev(in.Now - between(0, 30)*hour)}}
			plan(in.Now)
		}
		edit()
		var unsure Time // up to here, the state can't tell which timetable had started a firing
		var furthest Time
		for now := 101 * hour; now < 300*hour; now += hour {
			plan(now)
			mustStart := c.Timetable.Prev(now) == now && now > unsure
			if mustStart && !started[now] {
				t.Fatalf("hour %d did not start: %+v", now/hour, s)
			}
			switch in.Now += hour / 4; between(0, 30) {
			case 10:
				edit()
				for _, x := range s.Clocks.DecidedEarly {
					if x.First < x.Last { // it has the time between its firings too
						unsure = max(unsure, x.Last)
					}
				}
			case 11:
				backfill()
			case 12, 13:
				ahead := in.Now + between(1, 80)*hour
				if in.Agent.ClockJump = (Span{in.Now, ahead}); between(0, 1) == 1 { // or at a restart
					in.Agent.ClockJump, in.Agent.Started = Span{}, ahead
				}
				plan(ahead)
				for range between(0, 2) {
					plan(hours(1).Next(in.Now))
				}
				switch furthest = max(furthest, in.Now); between(0, 5) {
				case 3:
					backfill()
				case 4:
					edit()
					unsure = furthest
				}
				in.Agent.ClockJump = Span{}
				plan(now + hour/2)
			}
		}
	})
}

// A node starts with a clock that is far behind, and schedules a PreferLeader job by itself until the clock is corrected.
func TestCorrectedClockMissesNoFiringThatTheClusterHasDecided(t *testing.T) {
	var s State
	c := hourly("j", 2)
	c.Key = Alone.Key("j")
	drain(c, &s, owner(hour))
	in := owner(10*hour + hour/2)
	in.Agent.ClockJump = Span{hour + 1, in.Now}
	in.Facts = recorded("j", 8*hour, Succeeded) // The history has dropped the older runs.
	if _, others := drain(c, &s, in); !slices.Equal(others, []string{outcome(9, 10, 2, ClockJump)}) {
		t.Errorf("outcomes %q, want only the firings at 09:00 and 10:00", others)
	}
}

// A node loses its data while the clocks are corrected, or later.
func TestFenceDoesNotStopAJobAfterTheClocksWereAhead(t *testing.T) {
	for _, lost := range []Time{2, 3} {
		var s State
		c := hourly("j", 2)
		drain(c, &s, owner(hour))
		drain(c, &s, owner(5*hour))
		var all []Time
		for h := Time(2); h <= 6; h++ {
			if h == lost {
				s = s.fenced(h*hour - 1)
			}
			ran, _ := drain(c, &s, owner(h*hour))
			all = append(all, ran...)
		}
		if !slices.Equal(all, []Time{2, 3, 4, 6}) {
			t.Errorf("lost before hour %d: ran %v", lost, all)
		}
	}
}

func TestNodesWithDifferentClocksDoNotKeepWriting(t *testing.T) {
	var s State
	c, writes := hourly("j", 2), 0
	drain(c, &s, owner(hour))
	for i := range Time(100) {
		before := s.Encode("j")
		if drain(c, &s, owner(5*hour+hour/2-i%2*4*hour+i)); !bytes.Equal(before, s.Encode("j")) {
			writes++
		}
	}
	if writes > 3 {
		t.Errorf("%d writes", writes)
	}
}

// The clock, the schedule and backfills do anything.
func TestNoClockRepeatsAFiring(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var s State
		c, in, started := hourly("j", 2), owner(10_000*hour+5), make(map[Time]bool)
		c.Loaded, c.Jobs[0].OnMissed = in.Now, OnMissed(rapid.Uint8Max(2).Draw(t, "onMissed"))
		t.Repeat(map[string]func(*rapid.T){
			"clock": func(t *rapid.T) { in.Now += Time(rapid.IntRange(-8, 8).Draw(t, "hours")) * hour },
			"edit": func(t *rapid.T) {
				next := rapid.SampledFrom([]Timetable{Never, {hours(1), 2}, {hours(2), 3}, {hours(3), 4}}).Draw(t, "schedule")
				c.Previous, c.Timetable, c.Loaded = rapid.SampledFrom([]Timetable{c.Timetable, {}}).Draw(t, "known"), next, in.Now
			},
			"backfill": func(t *rapid.T) {
				if at := c.Timetable.Prev(in.Now - Time(rapid.IntRange(0, 4).Draw(t, "age"))*hour); at != 0 {
					in.Requests = []Request{{ID: uint64(len(started)) + 1, Action: Backfill, Job: "j", Firing: at}}
				}
			},
			"": func(t *rapid.T) {
				ran, _ := drain(c, &s, in)
				for _, at := range ran {
					if started[at] {
						t.Fatalf("hour %d started twice", at)
					}
					started[at] = true
				}
				in.Requests = nil
			},
		})
	})
}

// The history has withdrawn the first record, because a firing of it has run.
func TestDowntimeUpToTheWrongTimeIsRecorded(t *testing.T) {
	var s State
	c := hourly("j", 2)
	for _, now := range []Time{hour, 5*hour + hour/2, 2 * hour} {
		drain(c, &s, owner(now))
	}
	if ran, others := drain(c, &s, owner(6*hour)); !slices.Equal(ran, []Time{6}) || !slices.Equal(others, []string{outcome(3, 5, 3, Late)}) {
		t.Errorf("ran %v, and recorded %q", ran, others)
	}
}

// No node could write a first state for over a week.
func TestFiringsLongBeforeTheFirstStateAreRecorded(t *testing.T) {
	_, others := drain(hourly("j", 2), new(State), owner(Retention+3*hour))
	if !slices.Equal(others, []string{outcome(1, 3, 3, Fenced), outcome(4, 170, 167, Late)}) {
		t.Errorf("recorded %q", others)
	}
}
