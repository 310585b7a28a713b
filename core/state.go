package core

import (
	"cmp"
	"slices"
)

// Holder identifies the journal of a node. It is random, and 0 stands for none.
type Holder uint64

// State is what the nodes agree on about a chain. The zero value is that of a chain that was never planned.
type State struct {
	Timetable uint64   // Timetable.Sum of the firings below
	Since     Time     // when that timetable came into force
	Decided   Time     // each firing up to here is in Backlog or Rounds, or has an outcome
	Next      Time     // the firing after Decided that is not in Ahead, for a node that does not know the timetable
	Firsts    []string // the enabled first jobs, whose firings these are; none: only the job in the key
	Members   []Member // all jobs besides the one in the key

	Assigned []Assignment // the firings of the job in the key, in order; see assign.go

	Backlog Spans     // firings that are due and have no round yet
	Source  string    // Portable.Text of their timetable, while a span has several
	Rounds  []Round   // in the order of their firings
	Outbox  []Outcome // outcomes that may not have reached the history

	Unrun    Spans // some periods in which no firing has started; a backfill takes its firing from here
	Gap      Span  // the longest recent such period; it also outlasts an edit or a removal, for rewind
	Dormant  bool  // no firing was missed during Gap: the chain had none, or they were skipped
	Ahead    Spans // periods in which firings may have started while the clocks were ahead; none becomes due again
	Rewound  Rewound
	Fence    Time      // rounds up to here may have been granted in a state that was lost
	Imported Time      // the fence up to which the work of versions before 0.3 was taken over
	Token    uint64    // of the newest grant
	Answered []Receipt // recent requests that were applied

	// Halts has the jobs with OnlyIfLastSucceeded whose newest run did not succeed, since the next owner may lack that
	// record. The instant is its end or, if that is not known, when it could first start.
	Halts Marks
	// Places has the oldest firing of a job that a newer one has pushed out while it waited for a slot. The newer one
	// takes that place in the queue, or the job might never reach its head.
	Places Marks
	// Left has up to when the backlog was recorded as missed for jobs that left the chain. That stands if they return.
	Left Marks
}

// Member is a job of a chain.
type Member struct {
	Job string
	Had Time // its newest firing from before it joined the chain, in any store; it does not run here for any up to that. 0: none
}

// Marks has an instant for some jobs.
type Marks []Mark

// Mark is one of them.
type Mark struct {
	Job string
	At  Time
}

// Of returns the instant of a job; 0 if it has none.
func (l Marks) Of(job string) Time {
	if i := slices.IndexFunc(l, func(m Mark) bool { return m.Job == job }); i >= 0 {
		return l[i].At
	}
	return 0
}

// set replaces the instant of a job, and drops those of jobs that have left the chain.
func (l *Marks) set(c *Chain, job string, at Time) {
	if *l = slices.DeleteFunc(*l, func(m Mark) bool { return m.Job == job || c.job(m.Job) == nil }); at != 0 {
		*l = append(*l, Mark{job, at})
	}
}

// Round is the work for one firing, or for one start that stands for no firing.
type Round struct {
	Firing Time   // 0 for such a start
	Work   []Work // one for each job; a step comes after the jobs that it follows
}

// Work is the current attempt of one job in a round. It waits, is held, has ended, or is settled.
type Work struct {
	Job         string
	Request     uint64 // the ID of the request that added it; 0: the schedule did
	Asked       Time   // when that request was applied
	Attempt     int    // from 1
	From, Until Time   // it may start in this interval; Until 0: no limit. After its end, From is the time of that
	Delays      Time   // the sum of the pauses before the retries of a step, up to this one
	Owed        bool   // it could not start when it was due, and waits for the runs before it
	Manual      bool   // a person asked for this job to run
	Forced      bool   // the same, but its owner starts it; see Request.With
	Last        bool   // no retry follows
	Replaces    bool   // runs were cancelled for it, so it waits for their end on any node
	Moved       bool   // see Member.Had
	Once        bool   // a Backfill without Again has added it, so it starts only if the firing is assigned to its chain
	Follows     uint32 // a checksum of Job.After when it was added; 0: none, or no longer needed

	Holder  Holder // 0 while it waits; 1 once it is settled, if it had one
	Token   uint64
	Result  Result // 0 until it has ended
	Cause   Cause
	Settled bool // its outcome went to the outbox
}

// Waiting reports whether the work has yet to be granted.
func (w *Work) Waiting() bool { return w.Holder == 0 && w.Result == 0 }

// Held reports whether the work was granted and has not ended.
func (w *Work) Held() bool { return w.Holder != 0 && w.Result == 0 }

// Run identifies one start of a process.
type Run struct {
	Chain, Job string
	Firing     Time
	Request    uint64
	Attempt    int
}

// Result is how an attempt ended, or that it never started.
type Result uint8

// The results. A process ends with one of the first four.
const (
	Succeeded Result = iota + 1
	Failed
	Cancelled
	Lost    // it may have started, and its end is not known
	Unknown // it may have started under a state that was lost
	Missed  // it should have started, and did not
	Skipped // it was not to start
	Blocked // a job before it did not succeed
)

// Cause says why an attempt never started, or why its holder will not report its end.
type Cause uint8

// The causes.
const (
	Late       Cause = iota + 1 // no node could start it before its deadline
	Down                        // it was due before the deciding agent started
	NoNode                      // no node that may run the job was available
	ClockJump                   // the clock was set forward over it
	Superseded                  // a newer firing or request takes its place
	Overflow                    // more than Chain.MaxWaiting firings were waiting
	Changed                     // the job was changed, disabled or removed
	Fenced                      // see Unknown
	Paused
	Running    // the job was still running
	LastFailed // see Job.OnlyIfLastSucceeded
	Upstream   // see Blocked; a job before it may also have been skipped
	Rejected   // a person rejected the approval
	Resolved   // a person has run or cancelled the job, so it needs no retry
	Unheard    // the holder is gone, or has no trace of the run
	Unwanted   // a person has cancelled the retry
	Lacked     // the deciding node did not have the job, but others did
)

// Outcome is the record of an attempt, or of several firings of a job that did not start. Each attempt has
// exactly one. Only Lost and Unknown can be refined, by the journal of the node that ran it.
type Outcome struct {
	Run
	First  Time  // the oldest of the firings; Run.Firing is the newest
	Count  int64 // how many they are; 0: not known, because their timetable is not
	Asked  Time  // see Work
	Ended  Time  // of a retry that ran. First attempts are too many to spend the room on
	Result Result
	Cause  Cause
	Holder Holder
	Final  bool // no retry follows
}

// reportable reports whether no run stands behind an outcome that people are told about.
func (o Outcome) reportable() bool {
	return o.Result == Missed || o.Result == Unknown || o.Cause == Unheard || o.Result == Cancelled && o.Holder == 0 && o.Cause != Resolved
}

// Receipt shows that a request was applied, in case the node that wrote it does not learn the result.
type Receipt struct {
	ID    uint64
	At    Time
	Asked Time // of the work that it added or decided
}

// clone returns a copy that shares no memory with s.
func (s State) clone() State {
	s.Backlog, s.Unrun, s.Outbox = slices.Clone(s.Backlog), slices.Clone(s.Unrun), slices.Clone(s.Outbox)
	s.Answered, s.Halts, s.Places, s.Rounds = slices.Clone(s.Answered), slices.Clone(s.Halts), slices.Clone(s.Places), slices.Clone(s.Rounds)
	s.Left, s.Ahead, s.Rewound.Peaks = slices.Clone(s.Left), slices.Clone(s.Ahead), slices.Clone(s.Rewound.Peaks)
	s.Assigned = slices.Clone(s.Assigned)
	for i := range s.Rounds {
		s.Rounds[i].Work = slices.Clone(s.Rounds[i].Work)
	}
	return s
}

// Fenced returns the state after a read that may have missed writes up to an instant. What this state shows
// as not started may have started in those writes.
func (s State) Fenced(upTo Time) State {
	s = s.clone()
	s.Fence, s.Unrun = max(s.Fence, upTo), nil
	if s.Gap.Last <= s.Fence+SetBack { // or the clocks were set back, and rewind needs the rest
		s.Gap = Span{}
	}
	for i := range s.Outbox {
		o := &s.Outbox[i]
		if o.Holder == 0 && max(o.First, o.Asked) <= upTo {
			o.Result, o.Cause = Unknown, Fenced
		}
	}
	return s
}

// forget drops what is no longer needed.
func (s *State) forget(delivered map[Outcome]bool, now Time) {
	s.Outbox = slices.DeleteFunc(s.Outbox, func(o Outcome) bool { return delivered[o] })
	s.Answered = slices.DeleteFunc(s.Answered, func(r Receipt) bool { return r.At < now-receiptsKept })
}

// fenced reports whether some work must never be granted.
func (s *State) fenced(r *Round, w *Work) bool { return r.earliest(w) <= s.Fence }

// earliest returns the instant before which no state can have granted some work.
func (r *Round) earliest(w *Work) Time { return max(r.Firing, w.Asked) + w.Delays }

// Round returns the round of a firing, nil if it is not open.
func (s *State) Round(firing Time) *Round {
	i, found := slices.BinarySearchFunc(s.Rounds, firing, func(r Round, at Time) int { return cmp.Compare(r.Firing, at) })
	if !found || firing == 0 {
		return nil
	}
	return &s.Rounds[i]
}

// Of returns the work of a job, nil if that is not part of the round. r may be nil.
func (r *Round) Of(job string) *Work {
	if r == nil {
		return nil
	}
	if i := slices.IndexFunc(r.Work, func(w Work) bool { return w.Job == job }); i >= 0 {
		return &r.Work[i]
	}
	return nil
}
