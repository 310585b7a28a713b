package core

import (
	"fmt"
	"slices"
	"testing"
)

// The tests of test/simulation combine all features under faults. These pin down single rules.

const hour Time = 3_600_000

// hours fires every so many hours.
type hours Time

func (h hours) Next(after Time) Time { return h.Prev(after) + Time(h)*hour }
func (h hours) Prev(upTo Time) Time  { return upTo - upTo%(Time(h)*hour) }
func (h hours) Count(after, upTo Time) int64 {
	return int64((h.Prev(upTo) - h.Prev(after)) / (Time(h) * hour))
}

// sole is a node that owns all jobs.
type sole struct{}

func (sole) Role(_, _ string) Role                  { return Here }
func (sole) Busy(_, _ string) bool                  { return false }
func (sole) ManualElsewhere(_, _ string) bool       { return false }
func (sole) Handled(string, Time, ...string) []Span { return nil }
func (sole) Presence(Holder) Presence               { return Alive }
func (sole) Holders(Time) []Holder                  { return nil }
func (sole) LastFailed(_ string, halted Time) bool  { return halted != 0 }
func (sole) RecordDelay(string) Time                { return 0 }
func (sole) Outvoted(string) Time                   { return 0 }
func (sole) Mended(Run) Time                        { return 0 }
func (sole) Reported(Run, Time) Result              { return 0 }
func (sole) Heard(Holder)                           {}
func (sole) Pauses(string) []Span                   { return nil }

func owner(now Time) Input {
	return Input{Cluster: sole{}, Me: 0x9e3779b97f4a7c15, Now: now, Ours: make(map[Mark]bool)}
}

func hourly(name string, sum uint64) *Chain {
	return &Chain{Key: name, Jobs: []*Job{{Name: name, Deadline: 30_000}}, Timetable: Timetable{hours(1), sum}, Since: hour / 2, MaxWaiting: 1000}
}

// drain plans until nothing starts any more; each run succeeds at once. It returns the hours of the firings
// that ran, and the other outcomes.
func drain(c *Chain, s *State, in Input) (ran []Time, others []string) {
	for again := true; again; {
		d := Plan(c, *s, in)
		in.Journal, in.Requests, again = make(map[Run]*Entry), nil, len(d.Starts)+len(d.Asks) > 0
		for _, ask := range d.Asks { // no other chain has the jobs
			in.Ours[Mark{ask.Job, ask.Firing}] = true
		}
		for _, start := range d.Starts {
			start.Result = Succeeded
			ran, in.Journal[start.Run] = append(ran, start.Firing/hour), &start.Entry
		}
		for _, o := range d.State.Outbox {
			if o.Result != Succeeded {
				others = append(others, outcome(o.First/hour, o.Firing/hour, o.Count, o.Cause))
			}
		}
		*s, s.Outbox = d.State, nil
	}
	return ran, others
}

func outcome(first, last Time, count int64, cause Cause) string {
	return fmt.Sprintf("%d-%d (%d) cause %d", first, last, count, cause)
}

// The agent runs the firing at 01:00, and is down until 07:30.
func TestDowntime(t *testing.T) {
	for name, c := range map[string]struct {
		change func(c *Chain, j *Job)
		ran    []Time
		other  string
	}{
		"skip":         {func(*Chain, *Job) {}, nil, outcome(2, 7, 6, Down)},
		"run-once":     {func(_ *Chain, j *Job) { j.OnMissed = RunOnce }, []Time{7}, outcome(2, 6, 5, Superseded)},
		"not too old":  {func(_ *Chain, j *Job) { j.OnMissed, j.MissedWithin = RunAll, 3*hour }, []Time{5, 6, 7}, outcome(2, 4, 3, Late)},
		"not too many": {func(c *Chain, j *Job) { j.OnMissed, c.MaxWaiting = RunAll, 2 }, []Time{6, 7}, outcome(2, 5, 4, Overflow)},
		"a new schedule finishes the old one": {func(c *Chain, j *Job) {
			j.OnMissed, c.Before, c.Timetable, c.Since = RunAll, c.Timetable, Timetable{hours(3), 3}, 4*hour+1
		}, []Time{2, 3, 4, 6}, ""},
		"or records what it drops": {func(c *Chain, j *Job) {
			j.OnMissed, c.Timetable, c.Since = RunAll, Timetable{hours(3), 3}, 4*hour+1
		}, []Time{6}, outcome(2, 4, 0, Changed)},
	} {
		var s State
		chain := hourly("j", 2)
		drain(chain, &s, owner(hour))
		c.change(chain, chain.Jobs[0])
		in := owner(7*hour + hour/2)
		in.Started = in.Now
		ran, others := drain(chain, &s, in)
		if !slices.Equal(ran, c.ran) || len(others) > 1 || append(others, "")[0] != c.other {
			t.Errorf("%s: ran %v, and recorded %q", name, ran, others)
		}
	}
}

// The chain was loaded at 10:30 and runs the firing at 11:00.
func TestBackfillRunsEachFiringOnce(t *testing.T) {
	var s State
	chain := hourly("j", 2)
	chain.Since = 10*hour + hour/2
	drain(chain, &s, owner(11*hour))
	for pass, want := range [][]Time{{8, 9, 10}, nil} {
		var all []Time
		for at := 8 * hour; at <= 11*hour; at += hour {
			in := owner(11*hour + 1000)
			in.Requests = []Request{{ID: uint64(at) + uint64(pass), Action: Backfill, Job: "j", Firing: at}}
			ran, _ := drain(chain, &s, in)
			all = append(all, ran...)
		}
		if !slices.Equal(all, want) {
			t.Errorf("backfill %d ran %v, want %v", pass+1, all, want)
		}
	}
}

func TestRaisedLimitWakesWaitersInOrder(t *testing.T) {
	var wanted []Ticket
	for due := range Time(4) {
		wanted = append(wanted, Ticket{Run: Run{Firing: due}, Holder: 1, Uses: []string{"db"}, Due: 10 - due})
	}
	var q Queue
	for size, want := range [][]Time{1: {3}, 2: {3, 2}, 3: {3, 2, 1}} {
		q = PlanSlots(q, wanted, map[string]int{"db": size}, 1, sole{})
		var held []Time
		for _, ticket := range q {
			if ticket.Held {
				held = append(held, ticket.Firing)
			}
		}
		if !slices.Equal(held, want) {
			t.Errorf("with %d slots, %v have one", size, held)
		}
	}
}

// The chain is loaded at 100:30 by a wrong clock and runs the firing at 101:00. Then the clock is set to 05:30.
func TestLoadedWhileTheClockWasAhead(t *testing.T) {
	var s State
	chain := hourly("j", 2)
	chain.Since = 100*hour + hour/2
	var all []Time
	for _, now := range []Time{101 * hour, 5*hour + hour/2, 6 * hour, 7 * hour} {
		ran, _ := drain(chain, &s, owner(now))
		all = append(all, ran...)
	}
	if want := []Time{101, 6, 7}; !slices.Equal(all, want) {
		t.Errorf("ran %v, want %v", all, want)
	}
}

func TestFiringsOfAHandoverAllStart(t *testing.T) {
	c := hourly("j", 2)
	c.Sole, c.Jobs[0].Deadline = true, 3*hour
	var s State
	drain(c, &s, owner(hour))
	in := owner(4*hour + 1)
	in.Started, in.Resumed = hour+1, in.Now
	if ran, others := drain(c, &s, in); !slices.Equal(ran, []Time{2, 3, 4}) || others != nil {
		t.Errorf("ran %v, others %v", ran, others)
	}
}

func TestBootEndsTheRetryOfTheLastOne(t *testing.T) {
	chain := &Chain{Key: "j", Jobs: []*Job{{Name: "j"}}, Timetable: Never, MaxWaiting: 1000}
	s := State{Rounds: []Round{{Work: []Work{{Job: "j", Request: 1, Asked: 1, Attempt: 2, From: hour}}}}}
	in := owner(2 * hour)
	in.Requests = []Request{{ID: 2, Action: Boot, Job: "j"}}
	if starts := Plan(chain, s, in).Starts; len(starts) != 1 || starts[0].Request != 2 {
		t.Errorf("starts: %+v", starts)
	}
}

// In a new cluster, the node that starts last can raise the fence between a write and its repetition.
func TestManualStartOutlastsAFence(t *testing.T) {
	chain := &Chain{Key: "j", Jobs: []*Job{{Name: "j"}}, Timetable: Never, MaxWaiting: 1000}
	in := owner(hour)
	in.Requests = []Request{{ID: 2, Action: StartJob, Job: "j"}}
	unconfirmed := Plan(chain, State{}, in)
	in.Offered = map[Run]bool{unconfirmed.Starts[0].Run: true}

	const fence = hour + 2000
	in.Now = hour + 1000
	d := Plan(chain, unconfirmed.State.Fenced(fence), in)
	if len(d.Starts)+len(d.Answers)+len(d.State.Outbox) > 0 || d.Wake != fence+1 {
		t.Fatalf("before the fence: %+v", d)
	}
	in.Now = d.Wake
	d = Plan(chain, d.State, in)
	if len(d.Starts) != 1 || d.Starts[0].Token <= uint64(fence)*1000 || !slices.Equal(d.Answers, []Answer{{2, Accepted, in.Now}}) {
		t.Errorf("after the fence: %+v", d)
	}
}

// The write that began the round may have been stored, and other nodes may have run its jobs.
func TestRoundDoesNotBeginAgainWithoutItsReceipt(t *testing.T) {
	chain := &Chain{Key: "j", Jobs: []*Job{{Name: "j"}}, Timetable: Never, MaxWaiting: 1000}
	for name, c := range map[string]struct {
		fence, now Time
		want       Reply
	}{
		"the write was not stored": {hour - 1, hour + 3000, Accepted},
		"the state was lost":       {hour, hour + 3000, Unconfirmed},
		"the receipt has expired":  {0, hour + receiptsKept + 1, Unconfirmed},
	} {
		in := owner(c.now)
		in.Requests = []Request{{ID: 2, Action: StartRound, Job: "j", Firing: hour - 1000, proposed: hour}}
		if d := Plan(chain, State{Fence: c.fence}, in); d.Answers[0].Reply != c.want || len(d.Starts) > 0 != (c.want == Accepted) {
			t.Errorf("%s: answers %v, starts %v", name, d.Answers, d.Starts)
		}
	}
}

// bereft is the owner after all other holders are gone.
type bereft struct {
	sole
	record Result
}

func (bereft) Presence(Holder) Presence    { return Gone }
func (b bereft) Reported(Run, Time) Result { return b.record }

func TestRecordStandsInForALostJournal(t *testing.T) {
	chain := hourly("first", 2)
	chain.Jobs[0].Retry.Maximum = 1
	chain.Jobs = append(chain.Jobs, &Job{Name: "step", After: []string{"first"}})
	for record, want := range map[Result]Run{0: {"first", "first", hour, 0, 2}, Succeeded: {"first", "step", hour, 0, 1}} {
		s := State{Timetable: 2, Decided: hour, Next: 2 * hour, Rounds: []Round{{Firing: hour, Work: []Work{
			{Job: "first", Attempt: 1, Holder: 7}, {Job: "step", Attempt: 1},
		}}}}
		in := owner(hour + 1000)
		in.Cluster, in.Ours[Mark{"step", hour}] = bereft{record: record}, true
		if starts := Plan(chain, s, in).Starts; len(starts) != 1 || starts[0].Run != want {
			t.Errorf("with the record %v, %+v start, want %+v", record, starts, want)
		}
	}
}

// partial has a role in one job, and knows of a run in another state.
type partial struct {
	sole
	job     string
	handled []Span
}

func (c partial) Handled(string, Time, ...string) []Span { return c.handled }

func (c partial) Role(_, job string) Role {
	if job == c.job {
		return Here
	}
	return Elsewhere
}

// The owner of the state may still have the old definition, and leave the step to this node.
func TestOwnerOfAStepEndsItInAChainThatIsGone(t *testing.T) {
	s := State{Timetable: Never.Sum, Rounds: []Round{{Firing: hour, Work: []Work{{Job: "step", Attempt: 2}}}}}
	_, others := drain(&Chain{Key: "first", Timetable: Never, MaxWaiting: 1}, &s, Input{Cluster: partial{job: "step"}, Me: 1, Now: 2 * hour})
	if want := []string{outcome(1, 1, 1, Changed)}; !slices.Equal(others, want) {
		t.Errorf("outcomes %q, want %q", others, want)
	}
}

func TestNewStateKeepsTheFiringBeforeAManualRound(t *testing.T) {
	node := partial{job: "j", handled: []Span{{hour + 1000, hour + 1000}}}
	if ran, _ := drain(hourly("j", 2), new(State), Input{Cluster: node, Me: 1, Now: hour + 2000}); !slices.Equal(ran, []Time{1}) {
		t.Errorf("it has run %v", ran)
	}
}

// elsewhere is a node that knows of a run of the job dump at one o'clock.
type elsewhere struct{ sole }

func (elsewhere) Handled(_ string, _ Time, jobs ...string) []Span {
	if slices.Contains(jobs, "dump") {
		return []Span{{hour, hour}}
	}
	return nil
}

// The step load may still be running in the chain that dump came from.
func TestNoStepFollowsAJobThatHadTheFiringElsewhere(t *testing.T) {
	c, s, in := hourly("assets", 2), State{}, owner(hour)
	c.Jobs = append(c.Jobs, &Job{Name: "dump", Deadline: 30_000}, &Job{Name: "load", After: []string{"dump"}},
		&Job{Name: "tidy", After: []string{"assets", "load"}, AllDone: true})
	drain(c, &s, owner(hour/2))
	in.Cluster = elsewhere{}
	if ran, others := drain(c, &s, in); len(ran) != 1 || len(others) != 3 {
		t.Errorf("ran %v, others %v", ran, others)
	}
}

// Node 1 cancels its run for the firing at 02:00, and node 2 becomes the owner before that has ended.
func TestNextOwnerStartsTheFiringThatReplacedARun(t *testing.T) {
	c := hourly("j", 2)
	c.Jobs[0].Concurrency = Replace
	d := Plan(c, State{}, Input{Cluster: sole{}, Me: 1, Now: hour})
	old := &d.Starts[0].Entry
	first := Input{Cluster: sole{}, Me: 1, Now: 2 * hour, Journal: map[Run]*Entry{old.Run: old}}
	second := Input{Cluster: sole{}, Me: 2, Now: 2*hour + 60_000}
	if d = Plan(c, Plan(c, d.State, first).State, second); len(d.Starts) > 0 {
		t.Errorf("it overlaps: %+v", d.Starts)
	}
	old.Result, first.Cluster = Cancelled, partial{job: "none"}
	if d = Plan(c, Plan(c, d.State, first).State, second); len(d.Starts) != 1 || d.Starts[0].Firing != 2*hour {
		t.Errorf("%+v", d)
	}
}

// The agent starts with another schedule while its clock is 100 hours ahead.
func TestEditWhileTheClockIsAhead(t *testing.T) {
	var s State
	c := hourly("j", 2)
	drain(c, &s, owner(hour))
	c.Timetable, c.Since = Timetable{hours(3), 3}, 101*hour
	drain(c, &s, owner(101*hour))
	if ran, _ := drain(c, &s, owner(3*hour)); !slices.Equal(ran, []Time{3}) {
		t.Errorf("ran %v", ran)
	}
}

// The agent runs the firing at 01:00, and is down until 03:30.
func TestFirstJobsKeepTheirOwnPolicies(t *testing.T) {
	for policy, want := range map[OnMissed]struct {
		ran    []Time
		others []string
	}{
		Skip:    {[]Time{2, 3}, []string{outcome(2, 2, 1, Late), outcome(3, 3, 1, Late)}},
		RunOnce: {[]Time{2, 3, 3}, []string{outcome(2, 2, 1, Superseded)}},
	} {
		var s State
		c := hourly("j", 2)
		c.Jobs[0].OnMissed, c.Jobs = policy, append(c.Jobs, &Job{Name: "k", OnMissed: RunAll, Deadline: 30_000})
		drain(c, &s, owner(hour))
		if ran, others := drain(c, &s, owner(3*hour+hour/2)); !slices.Equal(ran, want.ran) || !slices.Equal(others, want.others) {
			t.Errorf("policy %d: ran %v, and recorded %q", policy, ran, others)
		}
	}
}

// The node of the firing at 01:00 was cut off during the grant. It returns when that at 02:00 waits for a retry.
func TestUnusedGrantEndsNoNewerRetry(t *testing.T) {
	for policy, starts := range map[Concurrency]int{Allow: 1, Replace: 0} {
		c, in := hourly("j", 2), owner(2*hour+1000)
		c.Jobs[0].Concurrency, c.Jobs[0].Retry.MaximumDelay = policy, hour
		in.Offered = map[Run]bool{{Chain: "j", Job: "j", Firing: hour, Attempt: 1}: true}
		d := Plan(c, State{Timetable: 2, Decided: 2 * hour, Next: 3 * hour, Rounds: []Round{
			{hour, []Work{{Job: "j", Attempt: 1, Holder: in.Me, Last: true}}},
			{2 * hour, []Work{{Job: "j", Attempt: 2, From: in.Now + 1000}}},
		}}, in)
		if len(d.Starts) != starts || d.State.Round(2*hour) == nil {
			t.Errorf("policy %d: %+v", policy, d)
		}
	}
}

// ranElsewhere is a node that knows of a run in another state.
type ranElsewhere struct {
	sole
	firing Time
}

func (e ranElsewhere) Handled(string, Time, ...string) []Span { return []Span{{e.firing, e.firing}} }

// The job leaves at 01:30, and returns when the clock is ahead at 100:30. Then the clock is set to 05:30.
func TestReturnedWhileTheClockWasAhead(t *testing.T) {
	for moved, want := range map[Time][]Time{hour: {6, 7}, 6 * hour: {7}} {
		var s State
		c := hourly("j", 2)
		c.Sole, c.Jobs[0].OnMissed = true, RunAll
		drain(c, &s, owner(hour))
		drain(&Chain{Key: "j", Timetable: Never, Since: hour + hour/2}, &s, owner(hour+hour/2))
		c.Since = 100*hour + hour/2
		var all []Time
		for _, now := range []Time{c.Since, 5*hour + hour/2, 6 * hour, 7 * hour} {
			in := owner(now)
			in.Cluster = ranElsewhere{firing: moved}
			ran, _ := drain(c, &s, in)
			s, _ = Decode("j", s.Encode("j"))
			all = append(all, ran...)
		}
		if !slices.Equal(all, want) {
			t.Errorf("ran %v, want %v", all, want)
		}
	}
}

// The first request has waited for a slot while an edit took its firing out of the schedule.
func TestBackfillUnderAnotherScheduleRunsOnce(t *testing.T) {
	var s State
	var all []Time
	for _, period := range []hours{2, 1} {
		c, in := hourly("j", 2), owner(10*hour+1)
		c.Timetable, c.Since = Timetable{period, uint64(period + 1)}, in.Now
		in.Requests = []Request{{ID: uint64(period), Action: Backfill, Job: "j", Firing: 5 * hour}}
		ran, _ := drain(c, &s, in)
		all = append(all, ran...)
	}
	if !slices.Equal(all, []Time{5}) {
		t.Errorf("ran %v", all)
	}
}
