// Package scheduler runs jobs as package core decides.
//
// A [Dispatcher] gives a core.Loop its inputs and carries out its effects. It decides nothing about a firing.
//
//	plan.go     turns the configuration into chains
//	roles*.go   tell the loop what the election, the other nodes and the history say
//	loop.go     calls the loop
//	stores.go   connects it to the stores
//	launch.go   writes granted runs to the journal, and starts their processes
//	finish.go   waits for the processes, and reports their ends to the loop
//	outcome*.go write the loop's outcomes to the history
//
// Requests of people enter through manual.go and approval.go, and @reboot jobs through reboot.go. status.go and
// chain_status.go show the states. upgrade.go takes over the work of versions before 0.3.
//
// # Lanes
//
// The first byte of a chain's key selects the store of its state:
//
//	shared  the cluster's store, for Leader and PreferLeader jobs under an election
//	local   this node's history file, for all other jobs
//	alone   memory, for PreferLeader jobs and manual starts while there is no majority
//
// A chain gets new firings in one lane at a time. Its open rounds end in the lane in which they began.
//
// # Locks
//
// One monitor guards the Dispatcher and its parts. It is not held while the coordinator, the runner, the disk or
// an event receiver is waited for, so none of them can delay a firing of another job.
package scheduler
