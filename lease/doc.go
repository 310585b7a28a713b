// Package lease coordinates nodes through a record in an existing store: etcd, Kubernetes or Consul. The
// node that holds the record is the leader; the others wait for it to become free.
//
// [Manager] has the logic common to all stores. It acquires, renews and watches the record, expires
// leadership by the local clock, and produces the [election.View] for the scheduler. It is also the scheduler's
// [store.Store], and knows from heartbeats which nodes are running. A [Store] implements the store-specific
// operations; [Records] and [Buckets] do part of that for etcd and Consul.
//
// # What makes it safe
//
// A holder acts as leader only until its last successful renewal + the lease duration - [ClockMargin],
// measured on a monotonic clock from before the renewal was sent. This prevents two nodes from leading
// at once. It does not prevent duplicate runs, because a process may be paused between deciding to start
// a job and starting it. Each firing is therefore granted by a compare-and-swap of its job's state.
// Any node may write a state. A write of the leader also checks that it still holds the record, so its
// grants can carry the record's fencing token.
//
// Observing a record and taking over an expired one follow the leader election of the Kubernetes client
// library: a challenger measures from when it first saw the current version of the record, never from a
// timestamp written by another machine.
package lease
