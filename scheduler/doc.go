// Package scheduler turns jobs into firings and firings into runs.
//
// A [Timetable] tracks each job's next firing. A [Dispatcher] handles everything from there to the end
// of the run.
//
// # Pipeline
//
// A firing passes through these stages:
//
//	due     loop.go    wake at the next instant of the timetable, and read the cluster view
//	decide  due.go     check owner, pause, limits and deadline
//	claim   claim.go   get the cluster's grant, for Leader and PreferLeader jobs
//	journal journal.go write the run to disk, once for each batch
//	launch  launch.go  apply the concurrency policy, and start the process
//	finish  finish.go  wait for the process, store the outcome, and plan a retry
//	record  record.go  keep the decision of each stage, and store misses
//
// A firing that can't proceed waits in one of four places. The loop reviews them (loop.go), and returns
// the firing to the claim or launch stage:
//
//	open*.go   another node owns it
//	owed*.go   it runs later, as catch-up, as a step of a chain, or when it has a slot
//	retry*.go  its run failed
//	reboot.go  it is an @reboot job that has no owner yet
//
// Manual starts (manual.go) enter at the launch stage. Records from other nodes (remote.go) end the wait
// for a firing.
//
// # Decisions
//
// Three types carry decisions. An election.Decision says whether this node should run a job, from its own
// view. An election.Verdict is the cluster's answer to a claim. [Decided] is what the dispatcher made of both.
//
// Package election decides which node owns a due firing, from the Coordinator's latest view. The owner
// claims a firing of a Leader job before running it, never before it is due. It repeats the claim until
// it is granted or denied, or the starting deadline passes. An owned firing has one outcome: started,
// denied, skipped or missed with a reason. [Dispatcher.Decisions] returns the recent outcomes.
//
// A firing that another node owns is open until any node settles it by recording its outcome. If
// this node becomes the owner before the deadline, it starts the firing late: a Leader firing if the
// cluster grants it, a PreferLeader firing if the previous owner is gone or stopping.
//
// # Owed firings
//
// An owed firing is due but has yet to run. A firing becomes owed if it could not run on time and the
// job's [OnMissed] asks for catch-up, or if it waits for a chain or a limit. Owed firings survive a
// restart and move to the job's next owner. They start oldest first; with [MissedRunOnce] only the
// newest runs. Beyond [OwedLimit] per job, the oldest are recorded as missed.
//
// # Chains
//
// A job with After is a step of a chain. One firing of the chain's first jobs starts a round, identified
// by the time of that firing. Each step owes the round from its start, on all nodes, so it is claimed,
// survives a restart and moves like any owed firing. It runs once the jobs before it satisfy its [TriggerRule].
//
// # Nodes
//
// Job.Nodes restricts a job to the nodes that match a selector. [Job.Decide] chooses the owner among
// them.
//
// # Limits
//
// A job with Uses holds one slot of each [Limit] while it runs; package slots counts them across the
// cluster. Firings and retries wait for their slots before they are claimed. The firings are owed on all
// nodes meanwhile. Manual and @reboot starts wait as instances without a process.
//
// # Guarantees
//
// A grant leads to one run, even after a reload, a change of coordinator or a backward clock step. A
// granted firing starts even if the agent is stopping, because no other node can run it. A tick never
// waits for a peer, a disk, an event receiver, or a process to start or exit.
package scheduler
