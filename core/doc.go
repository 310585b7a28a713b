// Package core decides what happens to each firing. It has no clock, lock, goroutine or I/O.
//
// # Four principles
//
//  1. Each [Chain] has one small [State] that the nodes agree on. It changes only by compare-and-swap.
//  2. One function decides. [Plan] turns a state into the next one, and all else that it knows is in its [Input].
//  3. Write, then act. A process starts only after the state that grants it is stored, and only in the agent that wrote it.
//  4. Safety does not depend on the election or on how long a message takes. Two nodes that both take themselves for the
//     owner compete for the same write.
//
// # The path of one firing
//
// The job backup is due at 03:15, and node a owns it.
//
//  1. The timer of a's [Loop] expires, and [Loop.Ready] asks for an update of the key "backup". The store reads the value
//     and passes it to [Loop.Change], which collects the Input and calls Plan (loop_store.go, loop_plan.go).
//  2. Plan moves [Progress].Decided over 03:15, which puts the firing into the [Backlog] (progress.go). No rule in
//     rules_backlog.go drops it, so it gets a [Round] with [Work] for each job of the chain (open.go).
//  3. No rule in rules_end.go ends that work, and none in rules_wait.go holds it back. Plan grants it to a (grant.go).
//  4. The store writes the new state, unless another node has written first. In that case a calls [Loop.Failed] and plans
//     again. It then finds the firing decided, and starts nothing.
//  5. After a successful write, [Loop.Stored] releases the [Start]. The agent adds it to its journal and starts the process.
//  6. The process ends. The agent writes its record to the history and calls [Loop.Ended]. The next plan copies the result
//     into the state (journal.go), puts an [Outcome] into the [Outbox], and adds a retry or closes the round (settle.go).
//  7. The owner publishes the outcome. If it has no record yet, as for a missed firing, the owner writes one. Once other
//     nodes have that, the outcome leaves the state (loop_outbox.go).
//
// Read those files in that order, beside the transcripts in testdata. The others can wait until you need them:
//
//	upstream.go, catchup.go, retry.go, last_failure.go   after, onMissed, retries, onlyIfLastSucceeded
//	activity.go, presence.go                             whether a job counts as running
//	replace.go                                           how a newer run cancels an older one
//	request*.go, never_started.go                        manual starts, backfills and approvals
//	slots.go, loop_slots.go                              shared limits
//	timetable_change.go, membership.go, assign.go        reloads
//	fallback*.go                                         PreferLeader without a majority
//	fence.go, lost_state.go, clocks.go                   lost data and wrong clocks
//	codec.go, coder.go                                   the stored format
//	plausible.go                                         states from nodes that are not trusted
//
// # What the history tells the core
//
// The history is replicated without agreement, so a node's [JobFacts] may be late or incomplete. The promise that no Leader
// firing runs twice rests on the states alone, as long as a job stays in its store. The one exception is a backfill of
// a job in a round that is over, which needs the record that the round has passed it over; see [Request].PassedOver.
//
//   - Pauses. If one is late, a firing runs that was meant to be skipped.
//   - Firings that were decided in another lane, or in a state that was lost. If those are late, a PreferLeader firing or
//     retry runs again. After a loss, the [Fence] keeps a Leader firing from that, and only its record is coarser.
//   - Firings that have run while this state lacked their job, and so need no outcome here. If those are late, they get
//     one besides their run.
//   - Runs in progress that the state does not show. If those are late, Forbid allows one overlap.
//   - The end of a run whose holder is gone. Without it, the run counts as lost.
//   - The newest result, for onlyIfLastSucceeded. The state has its own failures, so a late record matters only for runs
//     in another state.
//   - Runs under a state that all reachable nodes have lost. Until those arrive, the gap after them has no record.
//   - A manual run in another lane. If that is late, a retry runs that was no longer needed.
//
// # Glossary
//
//   - Firing: an instant at which a job is due.
//   - Chain: a job with a schedule and all steps after it. A job without steps is a chain of one.
//   - First job: a job of a chain that has the schedule. Step: a job with "after".
//   - Timetable: a schedule with its checksum.
//   - Splay: a fixed delay between the time of a firing and when it becomes due.
//   - State: what the nodes agree on about a chain. Copy: a state as one node last saw it.
//   - Lane: the store that has a state: the cluster's, this node's disk, or memory.
//   - Fallback: the time in which a node plans a chain in memory, because it has no majority.
//   - Backlog: the firings that are due and have no round yet.
//   - Round: the work of all jobs of a chain for one firing.
//   - Work: the current attempt of one job in a round. It has a [Phase] and an [Origin].
//   - Catch-up: work that runs late and in turn, under onMissed.
//   - Owner: the node that should run a job, according to the election. See [Role].
//   - Outvoted: a node is so while nodes that may have other jobs decide for the cluster.
//   - Grant: the permission in a state for one holder to start some work.
//   - Journal: a node's own list of the grants that it has used. Holder: the identity of a journal.
//   - Presence: whether a holder is alive, silent or gone.
//   - Outcome: how work or firings ended, in a state. Record: the same in the history, for people.
//   - Request: what a person asks for. Receipt: its trace in the state.
//   - Assignment: the permission for one chain to start a job for a firing.
//   - Slot: one place in a shared limit. Ticket: a run's claim to its slots.
//   - Fence: the instant up to which writes may have been lost. A fencing token is something else: a number that
//     jobs pass to other systems.
//   - Rewind: going back after the clocks were ahead. Gap: a long period in which nothing has started.
package core
