package core

// Input holds everything that Plan needs other than the chain and its state. It is plain data, so a decision
// can be replayed.
type Input struct {
	Now   Time
	Agent Agent

	// The following fields describe the cluster and the history. They may be out of date.

	// Roles holds this node's role for each job in the chain or in an open round.
	Roles map[JobID]Role
	// Alternates holds an entry for each job whose waiting retry may move to a different node.
	Alternates map[JobID]Alternates
	// Presence says whether each holder in the state is alive, silent or gone.
	Presence map[Holder]Presence
	// Absence holds the confirmed absence of the holders whose runs have a ContactLimit.
	Absence map[Holder]Time
	// OutvotedUntil is the last time at which nodes with different job definitions controlled the cluster.
	OutvotedUntil Time
	// LeaseToken is the fencing token of the lease, or 0 without a lease backend. Versions before 0.13 passed this number to
	// runs as their fencing token, so a grant must not get a lower token.
	LeaseToken uint64
	// Facts holds the pauses and records of each job that may start in this plan.
	Facts map[JobID]JobFacts
	// OtherLanes holds what this node has seen of the chain in its other lanes.
	OtherLanes OtherLanes

	// The following fields hold what only this node knows.

	// Journal holds the runs of this node that the state may still show as granted.
	Journal map[Run]*Entry
	// UnusedGrants holds the grants that this agent has tried to store but whose runs it has not started.
	UnusedGrants map[Run]bool
	// Slots holds the slots of shared limits that this node has taken, and NodeSlots the slots of its own limits.
	Slots, NodeSlots Slots
	// Delivered holds the outcomes that have reached the history.
	Delivered map[Outcome]bool
	// ValuesAwaitedFor says how long each run has been in Decision.AwaitedValues.
	ValuesAwaitedFor map[Run]Time
	// Requests lists the user requests that this node has received and not yet answered.
	Requests []Request

	// The following fields pass assignments between the states that this node plans; see assign.go.

	// AssignedFirings holds the stored answers to this chain's assignment requests, by job and firing.
	AssignedFirings map[Mark]bool
	// AssignmentRequests lists the firings that other chains want to claim. They are firings of the job that
	// this state is named after.
	AssignmentRequests []Run
	// JobIsInOtherChain is set if the job that this state is named after belongs to a different chain. The
	// state must then be kept for its assignments.
	JobIsInOtherChain bool
	// Naming is the naming that this state should store, or zero. If it is set, the state must be kept too.
	Naming Naming
}

// Agent describes the agent that plans.
type Agent struct {
	Holder Holder
	// Started is when the agent started. After an in-place upgrade, Started is when the old process handed
	// over, and Resumed is when the new process took over.
	Started, Resumed Time
	// Reloaded is when the agent last loaded its jobs.
	Reloaded Time
	// ClockJump is the period that was skipped when the clock last jumped forward.
	ClockJump Span
}

// Role is this node's responsibility for a job, according to the election.
type Role uint8

// The roles.
const (
	Bystander Role = iota // Another node decides, or this node's jobs differ from the majority's.
	Owner                 // This node decides, and runs the job.
	Recorder              // No node can run the job, and this node records its firings.
)
