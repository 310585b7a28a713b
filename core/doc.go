// Package core decides what happens to each firing. It has no clock, lock, goroutine or I/O.
//
// # Rules
//
//  1. Each [Chain] has one small [State] that the nodes agree on. It changes only by compare-and-swap. A job
//     without steps is a chain of one. All shared limits have one state together. The state with a job's name
//     assigns each of its firings to one chain.
//  2. One function decides: [Plan]. A node grants work only to itself, and only of jobs that it owns. Safety
//     does not depend on the election: two owners only compete for the same write.
//  3. Write, then act. A process starts only after the state that grants it is stored, and only in the agent that
//     wrote it. A [Holder] is a node's journal, from which the next agent reports the end. A grant that is not in
//     the journal is lost, so the journal needs no sync.
//  4. The history is for people. It never adds work, although it can prevent a start ([Cluster.Handled]) and
//     tell the end of a run whose journal is gone ([Cluster.Reported]). No decision depends on how long a message takes.
//
// # Path of a firing
//
//	due.go      time moves firings into the backlog, which is trimmed by pauses and deadlines
//	edit.go     the backlog outlasts an edit of the schedule
//	rewind.go   a chain continues after the clocks were set back
//	regroup.go  jobs join and leave a chain
//	assign.go   each firing of a job belongs to one chain
//	open.go     a firing leaves the backlog as a round, with work for each job of the chain
//	order.go    a step waits for the work before it
//	grant.go    waiting work is skipped, missed or granted
//	settle.go   ended work becomes an outcome, and perhaps a retry
//	request.go  people start jobs, cancel retries and decide approvals
//	slots.go    runs queue for shared limits
//
// [Loop] calls Plan when something has changed or is due, and returns the effects that follow.
//
// # Contract of a store
//
// For each key in [Effects.Update], the caller of a Loop reads the value from a store, calls [Loop.Change],
// and writes the result unless the value was replaced meanwhile. It then calls [Loop.Stored], or
// [Loop.Failed] if the write failed or its result is unknown. It passes the values that other nodes wrote
// to [Loop.Observe], eventually and in any order, as long as the newest comes last. See package store.
package core
