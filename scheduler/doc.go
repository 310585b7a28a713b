// Package scheduler runs jobs. Package core decides which firings start; this package starts the processes and
// records the results. The glossary in package core defines terms such as chain, round, lane and grant.
//
// A [Job] is the validated definition of one job. A [Dispatcher] runs all jobs of an agent: it feeds a
// core.Loop with inputs, carries out the loop's effects, and reports what happens as [Event] values. It
// reaches the cluster through a [Coordinator] and starts processes through a [Runner]. The few decisions that
// the Dispatcher makes itself are listed in website/architecture.md.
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
//
// Begin with loop.go, which calls the loop and passes its effects to these parts.
//
// # Locks
//
// A single mutex, mu, guards the Dispatcher and its parts. It is released while waiting for the coordinator,
// the runner, the disk or an event receiver, so none of them can delay another job's firing.
package scheduler
