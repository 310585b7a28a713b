// Package kubernetes stores the leader record in one coordination.k8s.io/v1 Lease. A Role needs the verbs get,
// update and create. The verb watch is optional: with it, other nodes notice immediately that a leader has
// stopped, instead of at their next read. Start with [New] and [Store], which implements [lease.Store].
//
// # The object
//
// The spec is used as the leader election of the Kubernetes client library uses it:
//
//	holderIdentity        <identity>#<token>; empty once it was released
//	leaseDurationSeconds  how long the record is valid without a renewal
//	acquireTime           when the holder acquired it
//	renewTime             when it was last renewed
//	leaseTransitions      how often the holder changed
//
// The token is random and unique to the process, so two processes with the same identity are
// different holders. All other shared state is in annotations:
//
//	yacron2/running.states  the states of all jobs and the heartbeats; see package packed
//	yacron2/claims          the floor, up to which firings may have been granted
//	yacron2/ran             which @reboot one-shots ran, by job-set id
//	yacron2/page.<node>     the page that the node publishes for the others
//
// Every write updates the whole object, conditional on the resourceVersion that it was computed
// from. A successful write of the holder therefore proves that it still holds the record. Other
// processes write only annotations, and challengers look only at the spec to decide whether the
// holder is alive.
//
// # Lost states
//
// The holder raises the floor to the current time whenever it writes the states, and the floor of a new Lease is its
// creation time. If the states are missing, damaged or older than the floor, reads are fenced up to the floor.
//
// No write decides firings more than a minute ahead of the API server's clock, so that a node with a wrong clock
// cannot take future firings from the others.
package kubernetes
