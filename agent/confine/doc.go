// Package confine restricts the input that a voter accepts from a confined worker, which is a node that the
// cluster does not trust. Even an attacker with root access and the worker's key must be able to affect only
// the jobs that the worker may run.
//
// Packages gossip and roster know the sender of each input by its key, and pass the input to the [Guard]
// before they use it. The Guard looks up each field of a message in a table of permissions, and ignores fields
// that are not listed.
//
//	table.go        the table: start here
//	filter.go       how a message passes it
//	rights.go       the jobs of each worker
//	pools.go        the other workers that it may have to know
//	contest.go      which of those workers matter
//	store.go        the checks of the states of jobs
//	records.go      the checks of records
//	annotations.go  the checks of each kind of annotation
//	bounds.go       the rule for every field of a record
//	report.go       the checks of the worker's part in the election
//	account.go      its quotas, and the history that belongs to it
//	names.go        the quotas for names
//	storage.go      the quotas for stored bytes
//
// The data that a worker can read is limited by the requests that it may make, and by its gossip.Scope.
package confine
