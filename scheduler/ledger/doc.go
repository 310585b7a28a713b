// Package ledger says what is done and what is undone. It turns the records of a chain into one [Entry] for each job and
// firing. It uses no clock, lock, goroutine or I/O. Start with [Read].
//
// Health, alerts, repairs and the commands all read the ledger, so that they give the same answer. Package inspect collects
// its input. A job without steps is a chain of one.
//
//	records.go   the input, and its index
//	firings.go   finds the firings that may be undone, and keeps ranges of firings as ranges
//	cause.go     decides what has happened to one job in a round
//	values.go    tells a firing's own runs from trials
//	round.go     decides the standing of each job, and at which jobs a round has stopped
//	later.go     decides what a later success means for an undone firing
//	remedy.go    decides what a person can do about a stopped round
//	summary.go   condenses a long outage, so that its records need not be read again
//
// The ledger is based on the history, which has no consensus. It therefore never permits a start. The agreed state of a
// chain decides that; see repair.go in package core.
package ledger
