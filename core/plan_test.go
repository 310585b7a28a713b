package core

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The tests of test/simulation combine all features under faults. The transcripts specify single rules. These
// tests call Plan with states that a transcript can hardly produce.

const hour Time = 3_600_000

// hours fires every so many hours.
type hours Time

func (h hours) Next(after Time) Time { return h.Prev(after) + Time(h)*hour }
func (h hours) Prev(upTo Time) Time  { return upTo - upTo%(Time(h)*hour) }
func (h hours) Count(after, upTo Time) int64 {
	return int64((h.Prev(upTo) - h.Prev(after)) / (Time(h) * hour))
}

// owner returns the input of a node that owns the jobs of these tests.
func owner(now Time) Input {
	roles := make(map[JobID]Role)
	for _, job := range []JobID{"j", "k", "first", "step", "assets", "dump", "load", "tidy"} {
		roles[job] = Owner
	}
	return Input{Roles: roles, Agent: Agent{Holder: 0x9e3779b97f4a7c15}, Now: now, AssignedFirings: make(map[Mark]bool)}
}

// recorded returns the facts of a node that knows of one run.
func recorded(job JobID, firing Time, result Result) map[JobID]JobFacts {
	return map[JobID]JobFacts{job: {Ended: []Record{{Firing: firing, Attempt: 1, Result: result}}}}
}

func hourly(name JobID, sum uint64) *Chain {
	return &Chain{Key: string(name), Jobs: []*Job{{ID: name, Deadline: 30_000}}, Timetable: Timetable{hours(1), sum}, Loaded: hour / 2, MaxWaiting: 1000}
}

// drain plans until nothing starts any more; each run succeeds at once. It returns the hours of the firings
// that ran, and the other outcomes.
func drain(c *Chain, s *State, in Input) (ran []Time, others []string) {
	for again := true; again; {
		d := Plan(c, *s, in)
		in.Journal, in.Requests, again = make(map[Run]*Entry), nil, len(d.Starts)+len(d.AssignmentRequests) > 0
		for _, ask := range d.AssignmentRequests { // no other chain has the jobs
			in.AssignedFirings[Mark{ask.Job, ask.Firing}] = true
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

// The chain was loaded at 10:30 and runs the firing at 11:00.
func TestBackfillRunsEachFiringOnce(t *testing.T) {
	var s State
	chain := hourly("j", 2)
	chain.Loaded = 10*hour + hour/2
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
		q = PlanSlots(q, wanted, map[string]int{"db": size}, 1, nil)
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
	chain.Loaded = 100*hour + hour/2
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
	c.SingleNode, c.Jobs[0].Deadline = true, 3*hour
	var s State
	drain(c, &s, owner(hour))
	in := owner(4*hour + 1)
	in.Agent.Started, in.Agent.Resumed = hour+1, in.Now
	if ran, others := drain(c, &s, in); !slices.Equal(ran, []Time{2, 3, 4}) || others != nil {
		t.Errorf("ran %v, others %v", ran, others)
	}
}

func TestBootEndsTheRetryOfTheLastOne(t *testing.T) {
	chain := &Chain{Key: "j", Jobs: []*Job{{ID: "j"}}, Timetable: Never, MaxWaiting: 1000}
	s := State{Rounds: []Round{{Work: []Work{{Job: "j", Kind: Requested, Request: 1, RequestedAt: 1, Attempt: 2, NotBefore: hour}}}}}
	in := owner(2 * hour)
	in.Requests = []Request{{ID: 2, Action: Boot, Job: "j"}}
	if starts := Plan(chain, s, in).Starts; len(starts) != 1 || starts[0].Request != 2 {
		t.Errorf("starts: %+v", starts)
	}
}

// In a new cluster, the node that starts last can raise the fence between a write and its repetition.
func TestManualStartOutlastsAFence(t *testing.T) {
	chain := &Chain{Key: "j", Jobs: []*Job{{ID: "j"}}, Timetable: Never, MaxWaiting: 1000}
	in := owner(hour)
	in.Requests = []Request{{ID: 2, Action: StartJob, Job: "j"}}
	unconfirmed := Plan(chain, State{}, in)
	in.UnusedGrants = map[Run]bool{unconfirmed.Starts[0].Run: true}

	const fence = hour + 2000
	in.Now = hour + 1000
	d := Plan(chain, unconfirmed.State.fenced(fence), in)
	if len(d.Starts)+len(d.Answers)+len(d.State.Outbox) > 0 || d.Wake != fence+1 {
		t.Fatalf("before the fence: %+v", d)
	}
	in.Now = d.Wake
	d = Plan(chain, d.State, in)
	require.Len(t, d.Starts, 1, "starts after the fence")
	assert.Greater(t, d.Starts[0].Token, uint64(fence)*1000, "fencing token")
	assert.Equal(t, []Answer{{2, Accepted, in.Now}}, d.Answers, "answers after the fence")
}

// The write that began the round may have been stored, and other nodes may have run its jobs.
func TestRoundDoesNotBeginAgainWithoutItsReceipt(t *testing.T) {
	chain := &Chain{Key: "j", Jobs: []*Job{{ID: "j"}}, Timetable: Never, MaxWaiting: 1000}
	for name, c := range map[string]struct {
		fence, now Time
		want       Reply
	}{
		"the write was not stored": {hour - 1, hour + 3000, Accepted},
		"the state was lost":       {hour, hour + 3000, Unconfirmed},
		"the receipt has expired":  {0, hour + receiptsKept + 1, Unconfirmed},
	} {
		in := owner(c.now)
		in.Requests = []Request{{ID: 2, Action: StartRound, Job: "j", Firing: hour - 1000, firstProposed: hour}}
		if d := Plan(chain, State{Fence: Fence{UpTo: c.fence}}, in); d.Answers[0].Reply != c.want || len(d.Starts) > 0 != (c.want == Accepted) {
			t.Errorf("%s: answers %v, starts %v", name, d.Answers, d.Starts)
		}
	}
}

func TestRecordStandsInForALostJournal(t *testing.T) {
	chain := hourly("first", 2)
	chain.Jobs[0].Retry.Maximum = 1
	chain.Jobs = append(chain.Jobs, &Job{ID: "step", After: []JobID{"first"}})
	for record, want := range map[Result]Run{Lost: {"first", "first", hour, 0, 2}, Succeeded: {"first", "step", hour, 0, 1}} {
		s := State{Progress: Progress{Timetable: 2, Decided: hour, Next: 2 * hour}, Rounds: []Round{{Firing: hour, Work: []Work{
			{Job: "first", Attempt: 1, Phase: Granted, WasGranted: true, Holder: 7}, {Job: "step", Attempt: 1},
		}}}}
		in := owner(hour + 1000)
		in.Presence, in.Facts = map[Holder]Presence{7: Gone}, recorded("first", hour, record)
		in.AssignedFirings[Mark{"step", hour}] = true
		if starts := Plan(chain, s, in).Starts; len(starts) != 1 || starts[0].Run != want {
			t.Errorf("with the record %v, %+v start, want %+v", record, starts, want)
		}
	}
}

// The owner of the state may still have the old definition, and leave the step to this node.
func TestOwnerOfAStepEndsItInAChainThatIsGone(t *testing.T) {
	s := State{Progress: Progress{Timetable: Never.Sum}, Rounds: []Round{{Firing: hour, Work: []Work{{Job: "step", Attempt: 2}}}}}
	_, others := drain(&Chain{Key: "first", Timetable: Never, MaxWaiting: 1}, &s, Input{Roles: map[JobID]Role{"step": Owner}, Now: 2 * hour})
	if want := []string{outcome(1, 1, 1, Changed)}; !slices.Equal(others, want) {
		t.Errorf("outcomes %q, want %q", others, want)
	}
}

func TestNewStateKeepsTheFiringBeforeAManualRound(t *testing.T) {
	in := owner(hour + 2000)
	in.Facts = recorded("j", hour+1000, Succeeded)
	if ran, _ := drain(hourly("j", 2), new(State), in); !slices.Equal(ran, []Time{1}) {
		t.Errorf("it has run %v", ran)
	}
}

// The former chain of dump has stopped at 01:30, when its owner loaded the change. This node loaded it at 02:30.
func TestNewStateRecordsTheFiringsSinceAJobLeftItsChain(t *testing.T) {
	c, in := hourly("dump", 2), owner(2*hour+hour/2)
	c.Loaded = in.Now
	in.Facts = recorded("dump", hour, Succeeded)
	ran, others := drain(c, new(State), in)
	if want := []string{outcome(2, 2, 1, Changed)}; len(ran) != 0 || !slices.Equal(others, want) {
		t.Errorf("ran %v with the outcomes %q, want only %q", ran, others, want)
	}
}

// The step load may still be running in the chain that dump came from.
func TestNoStepFollowsAJobThatHadTheFiringElsewhere(t *testing.T) {
	c, s, in := hourly("assets", 2), State{}, owner(hour)
	c.Jobs = append(c.Jobs, &Job{ID: "dump", Deadline: 30_000}, &Job{ID: "load", After: []JobID{"dump"}},
		&Job{ID: "tidy", After: []JobID{"assets", "load"}, AllDone: true})
	drain(c, &s, owner(hour/2))
	in.Facts = recorded("dump", hour, Succeeded)
	if ran, others := drain(c, &s, in); len(ran) != 1 || len(others) != 3 {
		t.Errorf("ran %v, others %v", ran, others)
	}
}

// Node 1 cancels its run for the firing at 02:00, and node 2 becomes the owner before that has ended.
func TestNextOwnerStartsTheFiringThatReplacedARun(t *testing.T) {
	c := hourly("j", 2)
	c.Jobs[0].Concurrency = Replace
	d := Plan(c, State{}, owner(hour))
	old := &d.Starts[0].Entry
	first, second := owner(2*hour), owner(2*hour+60_000)
	first.Journal = map[Run]*Entry{old.Run: old}
	second.Agent.Holder = 2
	if d = Plan(c, Plan(c, d.State, first).State, second); len(d.Starts) > 0 {
		t.Errorf("it overlaps: %+v", d.Starts)
	}
	old.Result, first.Roles = Cancelled, nil
	d = Plan(c, Plan(c, d.State, first).State, second)
	require.Len(t, d.Starts, 1, "starts after the replaced run has ended")
	assert.Equal(t, 2*hour, d.Starts[0].Firing, "started firing")
}

// The agent starts with another schedule while its clock is 100 hours ahead.
func TestEditWhileTheClockIsAhead(t *testing.T) {
	var s State
	c := hourly("j", 2)
	drain(c, &s, owner(hour))
	c.Timetable, c.Loaded = Timetable{hours(3), 3}, 101*hour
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
		c.Jobs[0].OnMissed, c.Jobs = policy, append(c.Jobs, &Job{ID: "k", OnMissed: RunAll, Deadline: 30_000})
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
		in.UnusedGrants = map[Run]bool{{Chain: "j", Job: "j", Firing: hour, Attempt: 1}: true}
		d := Plan(c, State{Progress: Progress{Timetable: 2, Decided: 2 * hour, Next: 3 * hour}, Rounds: []Round{
			{hour, []Work{{Job: "j", Attempt: 1, Phase: Granted, WasGranted: true, Holder: in.Agent.Holder, NoRetry: true}}},
			{2 * hour, []Work{{Job: "j", Attempt: 2, NotBefore: in.Now + 1000}}},
		}}, in)
		if len(d.Starts) != starts || d.State.Rounds.At(2*hour) == nil {
			t.Errorf("policy %d: %+v", policy, d)
		}
	}
}

// The job leaves at 01:30, and returns when the clock is ahead at 100:30. Then the clock is set to 05:30.
func TestReturnedWhileTheClockWasAhead(t *testing.T) {
	for moved, want := range map[Time][]Time{hour: {6, 7}, 6 * hour: {7}} {
		var s State
		c := hourly("j", 2)
		c.SingleNode, c.Jobs[0].OnMissed = true, RunAll
		drain(c, &s, owner(hour))
		drain(&Chain{Key: "j", Timetable: Never, Loaded: hour + hour/2}, &s, owner(hour+hour/2))
		c.Loaded = 100*hour + hour/2
		var all []Time
		for _, now := range []Time{c.Loaded, 5*hour + hour/2, 6 * hour, 7 * hour} {
			in := owner(now)
			in.Facts = recorded("j", moved, Succeeded)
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
		c.Timetable, c.Loaded = Timetable{period, uint64(period + 1)}, in.Now
		in.Requests = []Request{{ID: uint64(period), Action: Backfill, Job: "j", Firing: 5 * hour}}
		ran, _ := drain(c, &s, in)
		all = append(all, ran...)
	}
	if !slices.Equal(all, []Time{5}) {
		t.Errorf("ran %v", all)
	}
}

// The job was in another chain from 01:30 to 02:30. That chain got the firing at 02:00, but may never have stored it.
func TestReturningJobRecordsAssignedFiringWithoutRun(t *testing.T) {
	for _, hasRun := range []bool{false, true} {
		s := State{
			Progress:    Progress{Timetable: Never.Sum, Since: 3 * hour / 2, Decided: 3 * hour / 2},
			Assignments: Assignments{{Span: Span{2 * hour, 2 * hour}, Chain: "other"}},
		}
		c, in := hourly("j", 7), owner(5*hour/2)
		c.Loaded = in.Now
		want := []string{outcome(2, 2, 1, Changed)}
		if hasRun {
			in.Facts, want = recorded("j", 2*hour, Succeeded), nil
		}
		if ran, others := drain(c, &s, in); len(ran) > 0 || !slices.Equal(others, want) {
			t.Errorf("with a run: %v; ran %v and recorded %v, want only %v", hasRun, ran, others, want)
		}
	}
}

func TestTokenIncreasesUnderOneLease(t *testing.T) {
	chain := &Chain{Key: "j", Jobs: []*Job{{ID: "j"}}, Timetable: Never, MaxWaiting: 1000}
	for name, lease := range map[string]uint64{"a small index": 7, "an index beyond the time": 1 << 60} {
		t.Run(name, func(t *testing.T) {
			in := owner(hour)
			in.LeaseToken = lease
			in.Requests = []Request{{ID: 2, Action: StartJob, Job: "j"}, {ID: 3, Action: StartJob, Job: "j"}}
			starts := Plan(chain, State{}, in).Starts
			require.Len(t, starts, 2, "starts")
			assert.GreaterOrEqual(t, starts[0].Token, lease, "first token")
			assert.Greater(t, starts[1].Token, starts[0].Token, "second token")
		})
	}
}
