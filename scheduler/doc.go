// Package scheduler runs jobs. Package core decides which firings start; this package starts the processes and
// records the results. The glossary in package core defines terms such as chain, round, lane and grant.
//
// Package jobspec defines a job. A [Dispatcher] runs all jobs of an agent: it feeds a core.Loop with inputs,
// carries out the loop's effects, and reports what happens as [Event] values. It reaches the cluster through a
// [Coordinator] and starts processes through a [Runner].
//
// The Dispatcher consists of the following parts, which parts.go builds. Each part depends only on parts
// listed above it.
//
//	clusterView   which nodes and which store answer                      cluster_view.go
//	jobTable      the configuration as chains                             plan*.go, chain.go
//	roles         tells the loop what the election and the history say    roles*.go, facts.go
//	upgrade       takes over from versions before 0.3                     legacy.go
//	inspector     collects the values for package display                 inspector.go, status.go
//	recorder      writes what package outcome decides                     recorder*.go
//	ticker        notes why a due firing does not start here              tick.go
//	requests      passes user requests to the loop                        requests.go
//	supervisor    the journal, and the only part that starts processes    launch.go, finish.go, journal.go
//	manualStarts  checks manual starts and backfills                      manual*.go, evidence.go
//	reboots       which node runs an @reboot job                          reboot.go
//	stores        connects the loop to the store of each core.Lane        stores*.go
//	contact       asks the cluster the loop's questions for lostAfter     contact.go
//
// Begin with loop.go, which calls the loop and passes its effects to these parts.
//
// # Decisions outside the core
//
// The Dispatcher makes the following decisions itself:
//
//   - Which role the election gives this node, and when a PreferLeader job runs without the store (roles*.go).
//   - Which definitions an open round keeps after a reload (plan_kept.go).
//   - Whether to drop a granted start because the job was removed, the deadline has passed or the agent is
//     stopping, and which runs in other states Replace cancels (launch.go).
//   - Whether a manual start is valid, and which store records it (manual_request.go).
//   - Whether a job in a finished round is known not to have run (evidence.go).
//   - That cancelling a run also cancels the firing that waits to replace it (active_run.go).
//   - Which firings are missed without being tracked in any state, because no node matches an EveryNode job or
//     the node leaves its backend (tick.go, backend_change.go).
//   - The first state after a change of the backend or an upgrade (backend_change.go, legacy.go).
//   - When a run counts as ended if its confined worker can no longer write the job's state (shut_out.go).
//   - Which node runs an @reboot job (reboot.go).
//
// # Locks
//
// A single mutex, mu, guards the Dispatcher and its parts. It is released while waiting for the coordinator,
// the runner, the disk or an event receiver, so none of them can delay another job's firing.
package scheduler
