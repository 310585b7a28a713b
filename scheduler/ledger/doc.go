// Package ledger says what is done and what is undone. It turns the records of a chain into one [Entry] for each job and
// firing. It uses no clock, lock, goroutine or I/O. Start with [Read].
//
// Health, alerts, repairs and the commands all read the ledger, so that they give the same answer. Package inspect collects
// its input. A job without steps is treated as a chain with one job.
//
// The package uses these terms:
//
//   - The standing of a job in a round says whether its work is done. Its cause says what has happened to the job.
//   - A repeat is a run that a user has requested for a firing. A trial is a repeat with values other than the firing's own.
//   - A stop is a job at which a round has stopped, and at which a repair therefore begins.
//   - A success overtakes the earlier unsuccessful firings of its job. That usually ends their problem, but leaves them undone.
//   - An outage is the unsuccessful firings of a job between two successes.
//
// The files are:
//
//	records.go   the input, and its index
//	firings.go   finds the firings that may be undone, and keeps ranges of firings as ranges
//	cause.go     decides what has happened to one job in a round
//	values.go    tells a firing's own runs from trials
//	round.go     decides the standing of each job, and at which jobs a round has stopped
//	later.go     decides what a later success means for an undone firing
//	mark.go      keeps the problems of a chain with onMissed: run-all
//	remedy.go    decides what a person can do about a stopped round
//	summary.go   condenses a long outage, so that its records need not be read again
//
// The transcripts in testdata specify the rules by example, through the plans of repairs.
//
// The ledger is based on the history, which has no consensus. It therefore never permits a start. The agreed state of a
// chain decides that; see repair.go in package core.
package ledger
