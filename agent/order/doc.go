// Package order carries out repairs and backfills. An order is a list of firings that a person has approved. It never grows, and
// it starts each firing at most once. Start with [Book].
//
// The node that accepts an order stores it, and continues it after a restart. Nothing is replicated, and no other node takes
// over. Two orders for the same firing are safe, because the agreed state of the chain refuses the second start; see repair.go
// in package core. For the same reason, an order need not know whether its last request before a crash has arrived.
//
// The firings of one job on one host form a queue, and run oldest first. The files are:
//
//	order.go     an order, its queues and their results
//	book.go      accepts, stops and expires orders
//	stored.go    the stored form
//	view.go      what the API and the alerts say about an order
//	advice.go    the command that finishes the work
//	loop.go      the loop over the queues and their firings, with the limits on waiting
//	repair.go    one firing of a repair
//	backfill.go  one past firing of a job
//	round.go     one past round of a chain
package order
