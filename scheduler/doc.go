// Package scheduler runs jobs as package core decides.
//
// A [Dispatcher] gives a core.Loop its inputs and carries out its effects. website/architecture.md lists the few
// decisions that it makes itself.
//
//	plan.go     turns the configuration into chains
//	roles.go    tells the loop what the election and the other nodes say
//	facts.go    copies pauses and records from the history for it
//	loop.go     calls the loop
//	stores.go   connects it to the store of each core.Lane
//	launch.go   writes granted runs to the journal, and starts their processes
//	finish.go   waits for the processes, and reports their ends to the loop
//	outcome*.go write the loop's outcomes to the history
//
// Requests of people enter through manual.go and approval.go, and @reboot jobs through reboot.go. status.go and
// chain_status.go show the states.
//
// # Locks
//
// One monitor guards the Dispatcher and its parts. It is not held while the coordinator, the runner, the disk or
// an event receiver is waited for, so none of them can delay a firing of another job.
package scheduler
