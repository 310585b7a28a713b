package gossip

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/election"
)

// VoteStore persists votes across restarts. Its methods are never called concurrently.
type VoteStore interface {
	// Load returns the votes of earlier processes of this node. known is false if there is no complete
	// record; the voter must then fence itself.
	Load() (m election.Memory, known bool, err error)
	// Append makes votes durable before it returns. After an error none of them may
	// count: the voter denies them.
	Append(votes []election.Vote) error
	// Prune atomically and durably replaces votes with closed ranges.
	Prune(p election.Pruning) error
}

// Voter is the one voter of this process: the claims of peers and its own go through
// it. It outlives the Managers that share it, so that a changed cluster section does
// not make the process forget what it voted.
type Voter struct {
	store   VoteStore // nil: in memory
	started time.Time // for the monotonic clock
	wall    func() time.Time

	mu     sync.Mutex // held while votes are written: one batch, one answer
	votes  *election.Votes
	oldest func(job string) time.Time // see KeepUnsettled

	// ran is what the records of one-shots say, readable while a vote is written.
	ran     atomic.Pointer[oneShots]
	failure atomicError // of the latest write
}

// oneShots is the advertised state of the @reboot jobs of the current job set.
type oneShots struct {
	jobs    []string          // sorted
	holders map[string]string // job → instance id
}

// NewVoter returns a voter that starts now, with the votes loaded from store. If store is nil, votes are
// kept in memory only.
func NewVoter(store VoteStore) (*Voter, error) {
	v := newVoter(time.Now)
	if v.store = store; store == nil {
		return v, nil
	}
	m, known, err := store.Load()
	if err != nil {
		return nil, err
	}
	if known {
		v.votes = election.RestoreVotes(m)
	}
	return v, nil
}

func newVoter(wall func() time.Time) *Voter {
	v := &Voter{started: time.Now(), wall: wall, votes: election.NewVotes()}
	v.ran.Store(&oneShots{})
	return v
}

// KeepUnsettled makes v keep its votes on firings that are not settled, however old they are:
// they can still be claimed. oldest returns a job's oldest unsettled firing, the zero instant
// if there is none. It must not use v. Without it, v forgets votes by their age alone.
func (v *Voter) KeepUnsettled(oldest func(job string) time.Time) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.oldest = oldest
}

// Restart prepares v for a new election after this process ran its jobs without one. What
// was due until now may have run here, so v refuses it. ended is when the process stopped
// voting, or when it started; votes from before that may be forgotten. No Manager may use v
// during the call. A nil store keeps the new votes in memory.
func (v *Voter) Restart(store VoteStore, ended time.Time) {
	v.mu.Lock()
	defer v.mu.Unlock()
	// The fence is ClockSkew after started.
	v.started = time.Now().Add(-election.ClockSkew)
	if v.started.Before(ended) {
		v.started = ended
	}
	v.store = store
	v.votes.Restart()
	v.failure.store(nil)
}

func (v *Voter) clock() election.Clock {
	return election.Clock{Wall: v.wall().Round(0), Uptime: time.Since(v.started)}
}

// vote answers a request and records the votes it casts; an answer is only returned
// after its vote is durable. ran is whether the records of one-shots changed. An error
// says why votes could not be made durable; their answers are refusals then.
func (v *Voter) vote(c election.VoterContext, r election.ClaimRequest) (answers []election.Answer, ran bool, err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	c.Clock = v.clock()
	ballot := v.votes.Evaluate(c, r)
	if len(ballot.Cast) == 0 {
		return ballot.Answers, false, nil
	}
	if err := v.write(ballot.Cast); err != nil {
		for i := range ballot.Answers {
			// Repeated grants cannot be distinguished from new ones here. Refusing them is safe.
			if ballot.Answers[i].Granted() {
				ballot.Answers[i].Refusal = election.RefusedStorage
			}
		}
		return ballot.Answers, false, err
	}
	v.votes.Record(ballot.Cast, c.Clock)
	return ballot.Answers, slices.ContainsFunc(r.Firings, election.Firing.Reboot) && v.publish(), nil
}

// write makes votes durable. One-shots are not: their records hold for this process.
func (v *Voter) write(cast []election.Vote) error {
	if v.store == nil {
		return nil
	}
	durable := slices.DeleteFunc(slices.Clone(cast), func(x election.Vote) bool { return x.Firing.Reboot() })
	if len(durable) == 0 {
		return nil
	}
	err := v.store.Append(durable)
	v.failure.store(err)
	return err
}

// prune forgets what is old enough.
func (v *Voter) prune() error {
	v.mu.Lock()
	defer v.mu.Unlock()
	p := v.votes.Expired(v.clock(), v.oldest)
	if p.Empty() {
		return nil
	}
	if v.store != nil {
		if err := v.store.Prune(p); err != nil {
			return err
		}
	}
	v.votes.Prune(p)
	return nil
}

// setJobSet makes id the job set to which the records of one-shots refer.
func (v *Voter) setJobSet(id string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.votes.SetJobSet(id)
	v.publish()
}

// learnRan records one-shots as run, with their holders if known. It reports whether anything changed.
func (v *Voter) learnRan(jobSetID string, jobs []string, holders map[string]string) bool {
	if len(jobs) == 0 {
		return false
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.votes.LearnRan(jobSetID, jobs, holders)
	return v.publish()
}

// ranElsewhere reports whether a one-shot ran, or was granted, to another process.
func (v *Voter) ranElsewhere(job, instance string) bool {
	ran := v.advertised()
	_, known := slices.BinarySearch(ran.jobs, job)
	return known && ran.holders[job] != instance
}

// publish makes the records readable without the lock, which is held, and reports
// whether they changed.
func (v *Voter) publish() bool {
	now := &oneShots{jobs: v.votes.RanJobs(), holders: v.votes.RanHolders()}
	was := v.advertised()
	if slices.Equal(now.jobs, was.jobs) && maps.Equal(now.holders, was.holders) {
		return false
	}
	v.ran.Store(now)
	return true
}

// advertised returns the one-shot state advertised to peers.
func (v *Voter) advertised() *oneShots { return v.ran.Load() }
