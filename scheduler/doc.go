// Package scheduler runs jobs. Package core decides which firings start; this package starts the processes and
// records the results. The glossary in package core defines terms such as chain, round, lane and grant.
//
// Package jobspec defines a job. A [Dispatcher] runs all jobs of an agent. It tells a core.Loop what has happened,
// and the loop answers with effects, which are actions for the Dispatcher to perform, such as starting a process. The
// Dispatcher reports its activity as [Event] values. It reaches the cluster through a [Coordinator] and starts
// processes through a [Runner].
//
// The Dispatcher consists of the following parts, which parts.go builds. Each part depends only on parts
// listed above it.
//
//	clusterView   tracks whether the other nodes and the store are reachable    cluster_view.go
//	jobTable      holds the configured jobs, grouped into chains                plan*.go, chain.go, names.go
//	roles         gives the loop this node's roles and facts from the history   roles*.go, facts.go
//	inspector     collects the status of jobs and rounds for package display    inspector.go, status.go
//	recorder      adds the records that package outcome builds to the history   recorder*.go
//	ticker        records why this node does not start a firing that is due     tick.go
//	requests      passes user requests to the loop                              requests.go
//	supervisor    starts all processes, and keeps the journal of granted runs   launch.go, run_parts.go, finish.go, journal.go
//	manualStarts  validates manual starts and backfills                         manual*.go, evidence.go
//	reboots       decides which node runs an @reboot job                        reboot.go
//	stores        connects the loop to the store of each core.Lane              stores*.go
//	contact       exchanges the messages that the lostAfter setting needs       contact.go
//
// Begin with loop.go, which calls the loop and passes its effects to these parts.
//
// # Decisions outside the core
//
// The Dispatcher makes the following decisions itself:
//
//   - Which role the election gives this node, and when a PreferLeader job runs without the store (roles*.go).
//   - Which of the old job definitions a round keeps if it is still open during a reload (plan_kept.go).
//   - Whether a run that has been granted must no longer start, because the job was removed, the starting deadline
//     has passed or the agent is stopping (launch.go).
//   - Which older runs the concurrency policy Replace cancels, among the runs that the new run's state does not track
//     (launch.go).
//   - Whether a manual start is valid, and which store records it (manual_request.go).
//   - Whether a job in a finished round is known not to have run (evidence.go).
//   - That cancelling a run also cancels the firing that waits to replace it (active_run.go).
//   - Which firings are recorded as missed although no state tracks them. This happens if no node matches an
//     EveryNode job, if this node leaves its cluster backend, or if they were pending under version 0.2 (tick.go,
//     backend_change.go, migrate.go).
//   - What the state of a chain initially contains after a change of the backend (backend_change.go).
//   - When a run counts as ended if it is on a confined worker (a node that the cluster does not trust) that has lost
//     access to the job's state, and so cannot store the result (shut_out.go).
//   - Which node runs an @reboot job (reboot.go).
//
// # Locks
//
// A single mutex, mu, guards the Dispatcher and its parts. It is released while waiting for the coordinator,
// the runner, the disk or an event receiver, so none of them can delay another job's firing.
package scheduler
