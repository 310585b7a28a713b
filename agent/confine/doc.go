// Package confine decides what a voter takes from a confined worker. Root on such a worker may run any program with
// its key, and must still harm only the jobs that the worker may run.
//
// Packages gossip and roster know the sender of each input by its key, and pass the input to the [Guard] before they
// use it. The Guard looks up each part in one table. A part without a row has no effect.
//
//	table.go    the table: start here
//	filter.go   how a message passes it
//	rights.go   the jobs of each worker
//	store.go    the checks of the states of jobs
//	records.go  the checks of records
//	report.go   the checks of the worker's part in the election
//	account.go  its quotas, and the history that belongs to it
//
// What a worker reads follows from the requests that it may make, and from its gossip.Scope.
package confine
