// Package scheduler runs jobs as package core decides.
//
// A [Dispatcher] gives a core.Loop its inputs and carries out its effects. website/architecture.md lists the few
// decisions that it makes itself.
//
// Its parts are built in parts.go, and each knows only some of those above it:
//
//	clusterView   which nodes and which store answer                      cluster_view.go
//	jobTable      the configuration as chains                             plan*.go, chain.go
//	roles         tells the loop what the election and the history say    roles*.go, facts.go
//	upgrade       takes over from versions before 0.3                     legacy.go
//	inspector     collects the values for package display                 inspector.go, status.go
//	recorder      writes what package outcome decides                     recorder*.go
//	ticker        notes why a due firing does not start here              tick.go
//	requests      passes the requests of people to the loop               requests.go
//	supervisor    the journal, and the only part that starts processes    launch.go, finish.go, journal.go
//	manualStarts  checks manual starts and backfills                      manual*.go, evidence.go
//	reboots       which node runs an @reboot job                          reboot.go
//	stores        connects the loop to the store of each core.Lane        stores*.go
//
// Begin with loop.go, which calls the loop and passes its effects to these parts.
//
// # Locks
//
// One monitor guards the Dispatcher and its parts. It is not held while the coordinator, the runner, the disk or
// an event receiver is waited for, so none of them can delay a firing of another job.
package scheduler
