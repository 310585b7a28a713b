package election

import (
	"math"
	"slices"
	"time"
	"unique"
)

// The times of the voter.
const (
	// ClockSkew is how far the clocks of two nodes may be apart.
	ClockSkew = 2 * time.Second
	// VoteAge is how long a vote is kept at least, by either clock.
	VoteAge = 10 * time.Minute
)

// Vote is one granted firing: the value that a durable voter writes.
type Vote struct {
	Firing     Firing
	InstanceID string // to whom it was granted
	// JobSetID is the other half of an @reboot one-shot's key; "" for a scheduled
	// firing. One-shots are not durable.
	JobSetID string
}

// Clock is the two clocks of a voter at one instant.
type Clock struct {
	Wall time.Time
	// Uptime is the monotonic time since this process started; it never goes back.
	Uptime time.Duration
}

// VoterContext is everything a voter needs besides its votes and the request.
type VoterContext struct {
	Clock    Clock
	Size     int // this node's N for claims
	JobSetID string
	Policy   Distribution
	// Bound: the requester is this node itself or the instance that a configured
	// host's authenticated session showed.
	Bound bool
	// Conflict: the requester is in a conflict with this node (name, size, policy).
	Conflict bool
	// LeaderJob reports whether a job of this node's set, known by name, has the
	// policy Leader and is enabled; nil means that none has.
	LeaderJob func(job string) bool
	// Running reports whether a job runs here now; nil means that none does.
	Running func(job string) bool
	// Exchanged is the number of configured peers whose state under JobSetID, including @reboot records,
	// this process has merged since its start.
	Exchanged int
}

// VoterContext returns the context of a request by the given instance, as far as the
// view knows it; the caller fills in LeaderJob, Running and Exchanged, and may know
// of a binding that no exchange has confirmed yet.
func (v *View) VoterContext(requester string, c Clock) VoterContext {
	bound := requester != "" && requester == v.state.InstanceID
	for i := range v.state.Peers {
		bound = bound || requester != "" && v.state.Peers[i].InstanceID == requester
	}
	return VoterContext{
		Clock:    c,
		Size:     v.claimSize,
		JobSetID: v.state.JobSetID,
		Policy:   v.Distribution(),
		Bound:    bound,
		Conflict: v.ConflictsWith(requester),
	}
}

// firingKey is a scheduled firing without what makes equal instants differ (zone,
// monotonic reading). Names are interned: the same jobs fire again and again.
type firingKey struct {
	job unique.Handle[string]
	at  int64 // nanoseconds since the epoch
}

func keyOf(f Firing) firingKey {
	return firingKey{unique.Make(f.Job), f.At.UnixNano()}
}

func (k firingKey) firing() Firing {
	return Firing{Job: k.job.Value(), At: time.Unix(0, k.at).UTC()}
}

// grant is one vote as it is kept.
type grant struct {
	instance unique.Handle[string]
	cast     time.Duration // uptime at which it was recorded
}

// Memory is what a durable voter keeps of its votes on scheduled firings.
type Memory struct {
	Votes  []Vote
	Closed map[string]Ranges // by job
	// LowWater is an instant up to which all firings of all jobs are refused; zero if
	// there is none.
	LowWater time.Time
}

// Votes is the state of one voter. Create it with NewVotes or RestoreVotes. It is not safe for concurrent
// use, and each request must be recorded before the next is evaluated.
type Votes struct {
	grants   map[firingKey]grant
	closed   map[unique.Handle[string]]Ranges
	lowWater time.Time
	fenced   bool
	oneShots oneShots
}

// NewVotes returns the empty state of a node that may have voted before a restart and lost those votes:
// firings from before its start are fenced off.
func NewVotes() *Votes {
	v := &Votes{oneShots: newOneShots()}
	v.Restart()
	return v
}

// RestoreVotes returns the state that a previous process of this node left on disk. No fence is needed
// then, so it is only for a store that existed before this start and was written by this node. Restored
// votes age from this start on.
func RestoreVotes(m Memory) *Votes {
	v := NewVotes()
	v.fenced = false
	if m.LowWater.After(v.lowWater) {
		v.lowWater = m.LowWater
	}
	for job, ranges := range m.Closed {
		v.closed[unique.Make(job)] = slices.Clone(ranges)
	}
	v.Record(m.Votes, Clock{})
	return v
}

// Restart drops all votes on scheduled firings and fences off what was due before the
// voter's clock began. The records of @reboot jobs stay.
func (v *Votes) Restart() {
	*v = Votes{
		grants: make(map[firingKey]grant), closed: make(map[unique.Handle[string]]Ranges),
		lowWater: time.Unix(0, 0), // older instants are not valid in a firingKey
		fenced:   true, oneShots: v.oneShots,
	}
}

// Ballot is the result of evaluating one request.
type Ballot struct {
	Answers []Answer // one per firing, in order
	Cast    []Vote   // new votes, to be recorded before any answer is sent
}

// Evaluate answers a request without changing any state. See the package documentation for what must
// happen before the answers are sent.
func (v *Votes) Evaluate(c VoterContext, r ClaimRequest) Ballot {
	b := Ballot{Answers: make([]Answer, len(r.Firings))}
	refusal := checkRequest(c, r)
	window := v.window(c)
	for i, f := range r.Firings {
		a := &b.Answers[i]
		isNew := false
		switch {
		case refusal != "":
			a.Refusal = refusal
		case c.LeaderJob == nil || !c.LeaderJob(f.Job):
			a.Refusal = RefusedNotLeader
		case f.Reboot():
			*a, isNew = v.oneShots.evaluate(c, r, f.Job)
		default:
			*a, isNew = v.evaluateFiring(window, r, f)
		}
		if c.Bound && c.Running != nil {
			a.Running = c.Running(f.Job)
		}
		if isNew && !r.Probe {
			vote := Vote{Firing: f, InstanceID: r.InstanceID}
			if f.Reboot() {
				vote.JobSetID = r.JobSetID
			}
			b.Cast = append(b.Cast, vote)
		}
	}
	return b
}

// checkRequest returns the refusal that applies to the whole request, if any.
func checkRequest(c VoterContext, r ClaimRequest) Refusal {
	switch {
	case !c.Bound || r.InstanceID == "":
		return RefusedUnbound
	case len(r.Firings) > MaxFirings:
		return RefusedTooMany
	case c.Conflict:
		return RefusedConflict
	case r.Size != c.Size:
		return RefusedSize
	case r.Policy != c.Policy:
		return RefusedPolicy
	case r.JobSetID != c.JobSetID:
		return RefusedJobSet
	}
	return ""
}

// voteWindow limits the instants on which a voter votes.
type voteWindow struct {
	latest time.Time
	fence  time.Time // earlier firings may have been voted on before a restart; zero: no fence
}

// window is computed for each request, so that it follows clock corrections.
func (v *Votes) window(c VoterContext) voteWindow {
	now := c.Clock.Wall.Round(0)
	l := voteWindow{latest: now.Add(ClockSkew)}
	if last := time.Unix(0, math.MaxInt64); l.latest.After(last) {
		l.latest = last // the maximum of a firingKey
	}
	if v.fenced {
		// The previous process could vote on firings up to ClockSkew ahead of its end, or, if this node
		// is the only one, the clock may have been set back by that since.
		l.fence = now.Add(-c.Clock.Uptime).Add(ClockSkew)
	}
	return l
}

func (v *Votes) evaluateFiring(l voteWindow, r ClaimRequest, f Firing) (a Answer, isNew bool) {
	switch {
	case f.At.After(l.latest):
		return Answer{Refusal: RefusedTooEarly}, false
	case !f.At.After(v.lowWater):
		return Answer{Refusal: RefusedTooOld}, false
	}
	// Check recorded votes first: the fence covers only votes from before this process
	// started, and a closed range may reach over a vote that is kept.
	key := keyOf(f)
	if g, ok := v.grants[key]; ok {
		if holder := g.instance.Value(); holder != r.InstanceID {
			return Answer{Refusal: RefusedTaken, Holder: holder}, false
		}
		return Answer{}, false
	}
	switch {
	case v.closed[key.job].Contain(f.At):
		return Answer{Refusal: RefusedTooOld}, false
	case f.At.Before(l.fence):
		return Answer{Refusal: RefusedFenced}, false
	}
	return Answer{}, true
}

// Record adds votes. A durable voter calls it once they are on disk.
func (v *Votes) Record(votes []Vote, c Clock) {
	for _, vote := range votes {
		if vote.Firing.Reboot() {
			v.oneShots.grant(vote)
			continue
		}
		v.grants[keyOf(vote.Firing)] = grant{unique.Make(vote.InstanceID), c.Uptime}
	}
}
