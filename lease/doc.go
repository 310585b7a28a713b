// Package lease coordinates nodes through a record in an existing store: etcd, Kubernetes or Consul. The
// node that holds the record is the leader; the others wait for it to become free.
//
// [Manager] has the logic common to all stores. It acquires, renews and watches the record, expires
// leadership by the local clock, claims firings, reports running jobs, and produces the [election.View]
// for the scheduler. A [Store] implements the store-specific operations.
//
// # What makes it safe
//
// A holder acts as leader only until its last successful renewal + the lease duration - [ClockMargin],
// measured on a monotonic clock from before the renewal was sent. This prevents two nodes from leading
// at once. It does not prevent duplicate runs, because a process may be paused between deciding to start
// a job and starting it. Each Leader firing is therefore claimed in the store, atomically with a check
// that the claimant still holds the record. No claim is granted to two processes.
//
// Observing a record and taking over an expired one follow the leader election of the Kubernetes client
// library: a challenger measures from when it first saw the current version of the record, never from a
// timestamp written by another machine.
package lease
