// Package display computes the status that users see for jobs and rounds: the [State] of each [Step], and the
// reason why work is waiting.
//
// Start with [Chain], a snapshot of the scheduler's data. The package only reads that snapshot and the
// history, so it cannot start a job. Where records are absent it has to guess, and therefore no decision may
// rely on its results.
package display

import (
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/round"
)

// Chain is what one node knows of a chain at one instant. It keeps its results, and is not safe for concurrent use.
type Chain struct {
	Node Node
	// Jobs has the first jobs, and then each step after the jobs that it follows.
	Jobs []*Job
	// Kept has the definitions with which work began before a reload, by job and firing.
	Kept map[core.Mark]*Definition

	Timetable core.Timetable
	// State is that of the chain, with the open rounds of all its lanes.
	State core.State
	// Shared says that one node runs the chain for the cluster, and InFallback that this one does so without a majority.
	Shared, InFallback bool

	// Records has older records only of the one round that is shown.
	Records *round.Records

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

	// CutOff says that the cluster's store does not answer, and Stalled that writes to it fail.
	CutOff, Stalled bool
	// Tickets is the queue for the slots of the shared limits.
	Tickets core.Queue
	// Peers has the holders in the state and in Tickets.
	Peers map[core.Holder]Peer
}

// Peer is the node of a holder.
type Peer struct {
	Name  string // "" if it is not known
	Heard bool   // it answers now
	Alive bool   // its runs count as running; see core.Presence
}

// Definition has the settings that decide the place of a job in a round.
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
	Replaces bool // its concurrencyPolicy is Replace
	Excludes bool // it is a Leader job with Forbid, so it waits for its run on a silent node
	Queues   bool // its firings can wait beyond their deadline
	Polls    bool
	Uses     []history.Limit
	// RetriesElsewhere says that its retries are first left to other nodes.
	RetriesElsewhere bool

	// Owner says which node runs it. MayGrant says that this one does, and can use its state.
	Owner    election.Decision
	MayGrant bool
	// AwaitsHistory says that this node has just returned, and starts nothing until it has the records of the others.
	AwaitsHistory bool
	// AwaitedRecords lists the jobs whose values its oldest waiting round needs, and whose records this node lacks.
	AwaitedRecords []string
	// Pause describes the pause that applies now; "": none does.
	Pause string
	// Pauses has the periods in which a first job was paused on each node that may have run it.
	Pauses []core.Span

	// Starting has the firings of its active runs on this node, which may have no record yet.
	Starting []time.Time
	// WantsSlotFor is its next work that asks for slots on this node, or nil.
	WantsSlotFor *core.Run
	// NodeLimit describes a full limit of the node on which the job's next work would start. It is zero if there is none.
	NodeLimit FullLimit
}

// FullLimit is a limit of one node whose slots are all taken.
type FullLimit struct {
	Name, Node string
	Users      []string // the job of each run that has a slot
}

func (c *Chain) id(job string) core.JobID  { return c.Records.Recent.Names().ID(job) }
func (c *Chain) name(id core.JobID) string { return c.Records.Recent.Names().Name(id) }

// job returns a job of the chain. One that has left it has only its name.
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
	return &Job{Definition: Definition{Name: name}}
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
