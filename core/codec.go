package core

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
)

// This file defines the stored format of states. The format is the same as in version 0.3.0, which
// TestFormatIsThatOfTheRelease checks.
//
// The format cannot be extended. The decoder rejects a different first byte and any trailing bytes, and a node
// would drop an unknown flag with its next write. Nodes of two successive versions run in one cluster, so a
// later format takes two releases:
//
//  1. One release reads both formats. It writes each existing state in the format in which it was read, and
//     new states in the old format.
//  2. The next release writes the new format, with the next number in its first byte. It still reads the old one.
//
// A new Cause needs no new format. The previous version preserves the unknown number, but shows the wrong
// explanation for it.
//
// A field that is no longer needed stays in the encoding, with a value that is safe for the previous version
// to read.

// format is the first byte of an encoded state.
const format = 1

// ErrFormat means that a stored value is damaged, or was written by a later version.
var ErrFormat = errors.New("the stored state cannot be read")

// Encode returns the bytes to store under the given key. An empty state is encoded as an empty slice.
func (s State) Encode(key string) []byte {
	if s.guardsNoFiring() && len(s.Rounds)+len(s.Outbox)+len(s.Receipts)+len(s.Repeats) == 0 {
		return []byte{}
	}
	c := newWriter(key)
	c.state(&s)
	return c.written()
}

// Decode reads a stored value. Empty data decodes to the zero State. The only possible error is ErrFormat.
func Decode(key string, data []byte) (State, error) {
	var s State
	if len(data) == 0 {
		return s, nil
	}
	c := newReader(key, data)
	c.state(&s)
	if !c.readAll() {
		return State{}, ErrFormat
	}
	return s, nil
}

func (q Queue) encode() []byte {
	if len(q) == 0 {
		return []byte{}
	}
	c := newWriter(SlotsKey)
	list(&c, &q, c.ticket)
	return c.written()
}

func decodeQueue(data []byte) (Queue, error) {
	var q Queue
	if len(data) == 0 {
		return q, nil
	}
	c := newReader(SlotsKey, data)
	list(&c, &q, c.ticket)
	if !c.readAll() {
		return nil, ErrFormat
	}
	return q, nil
}

func newWriter(key string) coder {
	const enoughForMost = 128
	return coder{key: key, job: string(JobOf(key)), data: append(make([]byte, 0, enoughForMost), format)}
}

// written returns the encoded bytes without spare capacity, because they stay in memory for a long time.
func (c *coder) written() []byte { return slices.Clone(c.data) }

func newReader(key string, data []byte) coder {
	return coder{key: key, job: string(JobOf(key)), data: data[1:], reading: true, failed: data[0] != format}
}

func (c *coder) readAll() bool { return !c.failed && len(c.data) == 0 }

func (c *coder) state(s *State) {
	number(c, &s.Progress.Timetable)
	c.times(&s.Progress.Since, &s.Fence.UpTo, &s.Fence.Lifted)
	list(c, &s.NeverStarted, c.span)
	c.span(&s.Clocks.Gap)
	c.times(&s.Progress.Next, &s.Progress.Decided)
	c.token(&s.Token)
	list(c, &s.Backlog.Firings, c.span)
	list(c, &s.Rounds, c.round)
	list(c, &s.Outbox, c.outcome)
	list(c, &s.Receipts, c.receipt)
	c.optionalSections(s)
}

// optionalSections reads or writes five sections that most states do not need. Empty sections at the end are
// omitted.
func (c *coder) optionalSections(s *State) {
	var usualAssignments Assignments
	if s.Progress.Decided != 0 {
		usualAssignments = Assignments{{Span{1, s.Progress.Decided}, c.key}}
	}
	hasAssignments := !c.reading && (s.hasExtension() || !slices.Equal(s.Assignments, usualAssignments))
	needsFifth := hasAssignments || s.Clocks.hasRewindData()
	needsFourth := needsFifth || len(s.Membership.Left) > 0 || s.Clocks.GapIsIdle
	needsThird := needsFourth || len(s.Backlog.Schedule)+len(s.LastFailure)+len(s.QueuePosition) > 0
	needsSecond := needsThird || len(s.Membership.Joined) > 0
	needsFirst := needsSecond || len(s.Membership.FirstJobs) > 0

	if c.optional(needsFirst) {
		list(c, &s.Membership.FirstJobs, c.jobID)
	}
	if c.optional(needsSecond) {
		list(c, &s.Membership.Joined, c.mark)
	}
	if c.optional(needsThird) {
		c.text(&s.Backlog.Schedule, "")
		list(c, &s.LastFailure, c.mark)
		list(c, &s.QueuePosition, c.mark)
	}
	if c.optional(needsFourth) {
		list(c, &s.Membership.Left, c.mark)
		c.flags(&s.Clocks.GapIsIdle)
	}
	if c.optional(needsFifth) {
		c.rewindData(&s.Clocks, &hasAssignments)
	}
	if hasAssignments {
		c.assignments(s)
	} else if c.reading {
		s.Assignments = slices.Clone(usualAssignments)
	}
}

func (r *ClockRepair) hasRewindData() bool {
	instants := r.RewoundAt | r.HighestSince | r.BacklogUpTo | r.RecordedAsMissed.First | r.RecordedAsMissed.Last
	return instants != 0 || r.Trusted || len(r.DecidedEarly)+len(r.Rewinds) > 0
}

// rewindData reads or writes the fifth section. Its flags also say whether assignments follow.
func (c *coder) rewindData(r *ClockRepair, hasAssignments *bool) {
	list(c, &r.DecidedEarly, c.span)
	list(c, &r.Rewinds, func(at *Position) { c.times(&at.Decided, &at.Next) })
	hasBacklog := r.BacklogUpTo != 0
	c.flags(&r.Trusted, &hasBacklog, hasAssignments)
	c.times(&r.RewoundAt, &r.HighestSince)
	c.span(&r.RecordedAsMissed)
	if hasBacklog {
		c.times(&r.BacklogUpTo)
	}
}

func (c *coder) round(r *Round) {
	c.times(&r.Firing)
	list(c, &r.Work, c.work)
}

func (c *coder) work(w *Work) {
	packed := w.pack()
	c.jobID(&w.Job)
	number(c, &w.Request)
	number(c, &w.Attempt)
	number(c, &w.RetryDelays)
	number(c, &packed.holder)
	c.token(&w.Token)
	c.times(&w.RequestedAt, &packed.instant, &w.NotAfter)
	number(c, &w.Result)
	number(c, &w.Cause)
	hasAfterSum := w.AfterSum != 0
	c.flags(&packed.catchUp, &packed.manual, &w.NoRetry, &packed.settled, &w.BeforeJoining, &hasAfterSum,
		&packed.repeated, &w.Replacing, &packed.backfilled)
	if hasAfterSum {
		number(c, &w.AfterSum)
	}
	if c.reading {
		w.unpack(packed)
	}
}

// packedWork holds the fields of Work whose stored form differs from their form in memory.
type packedWork struct {
	holder  Holder // The holder is stored as 1 for settled work that was granted.
	instant Time   // This is EndedAt for a run that has ended, and otherwise NotBefore.
	settled bool

	catchUp, manual, repeated, backfilled bool
}

func (w *Work) pack() packedWork {
	packed := packedWork{
		holder: w.Holder, instant: w.NotBefore, settled: w.Phase == Settled,
		catchUp: w.Kind == CatchUp, manual: w.Kind == Manual, repeated: w.Kind == Repeated, backfilled: w.Kind == Backfilled,
	}
	if w.WasGranted && w.Phase == Ended {
		packed.instant = w.EndedAt
	}
	if w.WasGranted && w.Phase == Settled {
		packed.holder = 1
	}
	return packed
}

func (w *Work) unpack(packed packedWork) {
	w.WasGranted = packed.holder != 0
	switch {
	case packed.settled:
		w.Phase = Settled
	case w.Result != 0 && w.WasGranted:
		w.Phase, w.Holder, w.EndedAt = Ended, packed.holder, packed.instant
	case w.Result != 0:
		w.Phase, w.NotBefore = Ended, packed.instant
	case w.WasGranted:
		w.Phase, w.Holder, w.NotBefore = Granted, packed.holder, packed.instant
	default:
		w.Phase, w.NotBefore = Waiting, packed.instant
	}
	switch {
	case packed.catchUp:
		w.Kind = CatchUp
	case packed.manual:
		w.Kind = Manual
	case packed.repeated:
		w.Kind = Repeated
	case packed.backfilled:
		w.Kind = Backfilled
	case w.Request != 0:
		w.Kind = Requested
	default:
		w.Kind = Scheduled
	}
}

func (c *coder) outcome(o *Outcome) {
	c.run(&o.Run)
	c.times(&o.First, &o.RequestedAt)
	number(c, &o.Count)
	number(c, &o.Result)
	number(c, &o.Cause)
	number(c, &o.Holder)
	hasEnd := o.Ended != 0
	c.flags(&o.Final, &hasEnd)
	if hasEnd {
		c.times(&o.Ended)
	}
}

func (c *coder) receipt(r *Receipt) {
	number(c, &r.ID)
	c.times(&r.At, &r.RequestedAt)
}

// extension holds the fields of State for which the format has no place. It is stored as JSON in a first assignment that
// covers no firing.
type extension struct {
	Naming  Naming  `json:"naming,omitzero"`
	Repeats Repeats `json:"repeats,omitempty"`
}

// extensionPrefix begins the text of the assignment that holds an extension.
const extensionPrefix = "\x00more "

func (s *State) hasExtension() bool { return s.Naming != Naming{} || len(s.Repeats) > 0 }

// assignments reads or writes the assignments, together with the extension.
func (c *coder) assignments(s *State) {
	stored := s.Assignments
	if s.hasExtension() {
		text, _ := json.Marshal(extension{s.Naming, s.Repeats}) // Encoding numbers and text cannot fail.
		stored = slices.Concat(Assignments{{Chain: extensionPrefix + string(text)}}, stored)
	}
	list(c, &stored, c.assignment)
	if !c.reading || len(stored) == 0 {
		return
	}
	s.Assignments = stored
	if text, isExtension := strings.CutPrefix(stored[0].Chain, extensionPrefix); isExtension {
		var more extension
		c.failed = c.failed || json.Unmarshal([]byte(text), &more) != nil
		s.Assignments, s.Naming, s.Repeats = stored[1:], more.Naming, more.Repeats
	}
}

func (c *coder) assignment(a *Assignment) {
	c.span(&a.Span)
	c.text(&a.Chain, c.key)
}

func (c *coder) ticket(t *Ticket) {
	c.run(&t.Run)
	number(c, &t.Holder)
	list(c, &t.Uses, c.name)
	c.times(&t.Due)
	c.flags(&t.Held)
}

func (c *coder) run(r *Run) {
	c.text(&r.Chain, c.key)
	c.jobID(&r.Job)
	c.times(&r.Firing)
	number(c, &r.Request)
	number(c, &r.Attempt)
}

func (c *coder) span(s *Span) { c.times(&s.First, &s.Last) }

func (c *coder) mark(m *Mark) {
	c.jobID(&m.Job)
	c.times(&m.At)
}
