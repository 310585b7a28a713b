// Package display computes the status that users see for jobs and rounds: the [State] of each [Step], and the
// reason why work is waiting.
//
// Start with [Chain], a snapshot of the scheduler's data. The package only reads that snapshot and the
// history, so it cannot start a job. The ledger says what has happened to a job that has a record. Where records are
// absent, the package has to guess, and therefore no decision may rely on its results.
package display

import (
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// Chain is what one node knows about a chain at one instant. It caches its results, and is not safe
// for concurrent use.
type Chain struct {
	Node Node
	// Jobs lists the first jobs, and then the steps in dependency order.
	Jobs []*Job
	// Kept holds the definitions with which work began before a reload, by job and firing.
	Kept map[core.Mark]*Definition

	Timetable core.Timetable
	// State is the chain's state, with the open rounds of all its lanes.
	State core.State
	// Shared is set if one node runs the chain for the cluster. InFallback is set if this node does
	// so without a majority.
	Shared, InFallback bool

	Recent History
	// Records returns the input for the ledger of a round. HasOlder is set if that includes older records than Recent has,
	// for the round that is shown.
	Records  func(at time.Time) *ledger.Chain
	HasOlder bool

	rounds map[core.Time]*ledger.Round
	byName map[string]*Job
	steps  map[core.Mark]*Step
}

// Node describes the node that is asked.
type Node struct {
	Name   string
	Holder core.Holder
	Now    time.Time
	// RecordDelay is how long the history and the copy of a state may lag behind each other.
	RecordDelay time.Duration

	// CutOff is set if the cluster's store does not answer. Stalled is set if writes to the store fail.
	CutOff, Stalled bool
	// Tickets is the queue for the slots of the shared limits.
	Tickets core.Queue
	// Peers describes the holders in the state and in Tickets.
	Peers map[core.Holder]Peer
}

// Peer is the node of a holder.
type Peer struct {
	Name  string // Name is "" if it is not known.
	Heard bool   // The node answers now.
	Alive bool   // The node's runs count as running; see core.Presence.
}

// Definition holds the settings that decide the place of a job in a round.
type Definition struct {
	Name        string
	After       []string
	AllDone     bool
	Approval    bool
	SwitchedOff bool
}

func (d *Definition) isStep() bool { return len(d.After) > 0 }

// Job is a job of a chain, as it is now.
type Job struct {
	Definition
	Replaces bool // The job's concurrencyPolicy is Replace.
	Excludes bool // The job is a Leader job with Forbid, so it waits for its run on a silent node.
	Queues   bool // The job's firings can wait beyond their deadline.
	Polls    bool
	Uses     []history.Limit
	// RetriesElsewhere is set if other nodes get the first chance to start the job's retries.
	RetriesElsewhere bool

	// Owner says which node runs the job. MayGrant is set if this node runs the job, and can use its state.
	Owner    election.Decision
	MayGrant bool
	// AwaitsHistory is set if this node has just returned, and starts nothing until it has the
	// records of the other nodes.
	AwaitsHistory bool
	// AwaitedRecords lists the jobs whose values this job needs in its oldest waiting round, and
	// whose records this node lacks.
	AwaitedRecords []string
	// Pause describes the pause that applies now, or is "".
	Pause string
	// Pauses lists the periods in which a first job was paused on every node that may have run it.
	Pauses []core.Span

	// Starting lists the firings of the job's active runs on this node, which may have no record yet.
	Starting []time.Time
	// WantsSlotFor is the job's next work that asks for slots on this node, or nil.
	WantsSlotFor *core.Run
	// NodeLimit describes a full limit of the node on which the job's next work would start. It is zero if there is none.
	NodeLimit FullLimit
}

// FullLimit is a limit of one node whose slots are all taken.
type FullLimit struct {
	Name, Node string
	Users      []string // Users names the job of each run that has a slot.
}

func (c *Chain) id(job string) core.JobID  { return c.Recent.Names().ID(job) }
func (c *Chain) name(id core.JobID) string { return c.Recent.Names().Name(id) }

// job returns a job of the chain. For a job that has left the chain, the result contains only the name.
func (c *Chain) job(name string) *Job {
	if c.byName == nil {
		c.byName = make(map[string]*Job, len(c.Jobs))
		for _, j := range c.Jobs {
			c.byName[j.Name] = j
		}
	}
	if j := c.byName[name]; j != nil {
		return j
	}
	return &Job{Name: name}
}

func (c *Chain) firstJobs() []*Job {
	for i, j := range c.Jobs {
		if j.isStep() {
			return c.Jobs[:i]
		}
	}
	return c.Jobs
}

func timeText(at core.Time) string { return at.UTC().Format(time.RFC3339) }
