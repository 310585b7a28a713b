package core

// Input is all that Plan knows besides the chain and its state. It is plain data, so a decision can be replayed.
type Input struct {
	Now   Time
	Agent Agent

	// What this node knows of the cluster and of the history. None of it has to be current.

	// Roles has this node's role in each job of the chain and of its rounds.
	Roles map[string]Role
	// Presence has the presence of each holder in the state.
	Presence map[Holder]Presence
	// OutvotedUntil is the last instant at which nodes with other jobs decided for the cluster.
	OutvotedUntil Time
	// LeaseToken is the fencing token of a lease. Without one, tokens are derived from the firings.
	LeaseToken uint64
	// Facts has the pauses and records of each job that may start in this plan.
	Facts map[string]JobFacts
	// OtherLanes has what this node has seen of the chain in its other lanes.
	OtherLanes OtherLanes

	// What only this node knows.

	// Journal has the runs of this node that the state may still show as granted.
	Journal map[Run]*Entry
	// UnusedGrants has the grants that this agent has tried to store, and has not started.
	UnusedGrants map[Run]bool
	// Slots has the slots of shared limits that this node has taken.
	Slots Slots
	// Delivered has the outcomes that have reached the history.
	Delivered map[Outcome]bool
	// Requests has what people have asked of this node, and has no answer yet.
	Requests []Request

	// The exchange of assignments between the states of this node; see assign.go.

	// AssignedFirings has the stored answers to this chain's assignment requests, by job and firing.
	AssignedFirings map[Mark]bool
	// AssignmentRequests has the requests of other chains for firings of the job after which this state is named.
	AssignmentRequests []Run
	// JobIsInOtherChain says that this job still exists, so its assignments are needed although it has no chain here.
	JobIsInOtherChain bool
}

// Agent describes the agent that plans.
type Agent struct {
	Holder Holder
	// Started is when the agent started. After an upgrade in place, it is when the previous one handed over, and
	// Resumed is when this one went on.
	Started, Resumed Time
	// Reloaded is when it last loaded its jobs.
	Reloaded Time
	// ClockJump is the period that its clock was last set forward over.
	ClockJump Span
}

// Role is this node's part in a job, according to the election.
type Role uint8

// The roles.
const (
	Bystander Role = iota // another node decides, or this node's jobs are not those of the majority
	Owner                 // this node decides, and runs the job
	Recorder              // no node can run the job, and this one records its firings
)
