package confine

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/scheduler"
)

const (
	// maxRequestsPerKey limits one message. Each request is small, and its reply may have the whole state.
	maxRequestsPerKey = 4
	// epochLead is how far the epoch of a ballot may be ahead of the clock. It comes from another acceptor's clock.
	epochLead = core.Time(2 * election.ClockSkew / time.Millisecond)
)

// StoreMessage is WithinScope for the present scope of a worker.
func (g *Guard) StoreMessage(worker string, m register.Message, acceptor *register.Node, now core.Time) register.Message {
	s := g.sender(worker)
	if s == nil {
		return register.Message{}
	}
	allowed := WithinScope(s.scope, m, acceptor, now)
	if refused := len(m.Requests) - len(allowed.Requests); refused > 0 {
		s.warn("refused a confined worker's requests for job states", "count", refused)
	}
	allowed.Requests = slices.DeleteFunc(allowed.Requests, func(r register.Request) bool {
		return s.chargeRequest(r, acceptor.Known(r.Key).Value) != nil
	})
	return allowed
}

// chargeRequest applies the quotas for states. Even a prepare makes the acceptor store and send the whole value.
func (s *sender) chargeRequest(r register.Request, stored []byte) error {
	now := time.Now()
	allowed := s.stateBytes.AllowN(now, len(r.Value)+len(stored))
	if allowed && r.Value != nil {
		next, _ := core.Decode(r.Key, r.Value)  // allowsValue has checked it
		before, _ := core.Decode(r.Key, stored) // A damaged state is like an empty one.
		if !s.foreignGrants.AllowN(now, s.countNewGrants(next, before)) {
			return s.exceeded("reports too many unknown runs on other nodes, so some of its writes fail: if this continues, remove the worker from the cluster")
		}
		allowed = s.outcomes.AllowN(now, countAdded(next.Outbox, before.Outbox))
	}
	if !allowed {
		return s.exceeded("writes the states of its jobs too fast, so some writes fail: run fewer jobs on the worker, or remove it from the cluster")
	}
	return nil
}

// grant is a run with its holder.
type grant struct {
	core.Run
	holder core.Holder
}

// countNewGrants counts the runs on other nodes that a state adds to the one before, or shows in progress again.
func (s *sender) countNewGrants(next, before core.State) int {
	nextAll, nextOpen := s.grantsToOthers(next)
	beforeAll, beforeOpen := s.grantsToOthers(before)
	return max(countAdded(nextAll, beforeAll), countAdded(nextOpen, beforeOpen))
}

// grantsToOthers returns all runs that a state shows on other nodes than the worker, and those that have not ended.
// Nodes track the holders of all, and take each new open one as a sign of life.
func (s *sender) grantsToOthers(state core.State) (all, open []grant) {
	own := scheduler.HolderOf(s.claimedReplicaID())
	for _, round := range state.Rounds {
		for _, w := range round.Work {
			if w.Holder == 0 || w.Holder == own {
				continue
			}
			g := grant{core.Run{Job: w.Job, Firing: round.Firing, Request: w.Request, Attempt: w.Attempt}, w.Holder}
			all = append(all, g)
			if w.Phase == core.Granted {
				open = append(open, g)
			}
		}
	}
	return all, open
}

// countAdded counts the distinct items of a list that an earlier one lacks.
func countAdded[T comparable](list, earlier []T) int {
	added := make(map[T]bool, len(list))
	for _, item := range list {
		added[item] = true
	}
	for _, item := range earlier {
		delete(added, item)
	}
	return len(added)
}

// WithinScope returns the part of a confined worker's message that an acceptor may receive. It lacks From and To.
func WithinScope(scope gossip.Scope, m register.Message, acceptor *register.Node, now core.Time) register.Message {
	m = allowedFields(storeMessage, m)
	if m.Beat != nil {
		m.Beat = new(allowedFields(beat, *m.Beat))
	}

	var allowed []register.Request
	perKey := make(map[string]int)
	for _, r := range m.Requests {
		perKey[r.Key]++
		if perKey[r.Key] <= maxRequestsPerKey && allowsRequest(scope, r, acceptor, now) {
			allowed = append(allowed, r)
		}
	}
	m.Requests = allowed
	return m
}

func allowsRequest(scope gossip.Scope, r register.Request, acceptor *register.Node, now core.Time) bool {
	// Any higher ballot would get a promise, which aborts the writes of others.
	onlyReads := r.Value == nil && r.Ballot.Epoch == 0 && r.Ballot.Round == 0
	if onlyReads {
		return has(scope.Readable, r.Key)
	}
	if !has(scope.Keys, r.Key) {
		return false
	}

	known := acceptor.Known(r.Key)
	highestEpoch := max(now+epochLead, acceptor.Members().Fence, known.Promised.Epoch, known.Ballot.Epoch)
	return r.Ballot.Epoch <= highestEpoch && leavesRoom(r.Ballot.Round, now) && allowsValue(scope, r.Key, r.Value, known.Value)
}

// leavesRoom reports whether other nodes can still outbid a counter. The limit is the time in milliseconds, because a
// worker that had reached a fixed one would shut out the other confined workers.
func leavesRoom(counter uint64, now core.Time) bool { return now > 0 && counter <= uint64(now) }

// allowsValue checks that a value is a plausible state, and adds no job outside of the scope to the state before. The
// owners of such jobs would act on it. A value that nobody can read would also stop changes of the voters, which
// rewrite each key.
func allowsValue(scope gossip.Scope, key string, value, before []byte) bool {
	state, plausible := core.DecodePlausible(key, value)
	isInScope := func(job core.JobID) bool { return has(scope.Keys, string(job)) }
	if namesForeignJob := state.Naming.ID != "" && !isInScope(state.Naming.ID); !plausible || namesForeignJob {
		return false
	}
	foreign := slices.DeleteFunc(state.Jobs(), isInScope)
	if len(foreign) == 0 {
		return true
	}

	earlier, _ := core.Decode(key, before) // A damaged state has no jobs.
	present := earlier.Jobs()
	return !slices.ContainsFunc(foreign, func(job core.JobID) bool { return !has(present, job) })
}

func has[T ~string](sorted []T, name T) bool {
	_, found := slices.BinarySearch(sorted, name)
	return found
}
