// Package kubernetes stores the leader record in one coordination.k8s.io/v1 Lease. A Role needs the
// verbs get, update and create. The verb watch is optional: with it, other nodes notice immediately
// that a leader has stopped, instead of at their next read.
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
//	yacron2/claims        the watermarks of the claims, see below
//	yacron2/holders       the names of the last holders, by leaseTransitions
//	yacron2/ran           which @reboot one-shots ran, by job-set id
//	yacron2/running.<id>  the running mark of one process
//	yacron2/page.<node>   the page that the node publishes for the others
//
// Every write updates the whole object, conditional on the resourceVersion that it was computed
// from. A successful claim therefore proves that the claimant still holds the record. Other
// processes write only annotations, and challengers look only at the spec to decide whether the
// holder is alive.
//
// # Claims
//
// 256 KiB of annotations cannot hold every firing, so they hold one watermark per job: the last
// claimed instant. It is never lowered and outlives its holder. Only a later instant can be claimed.
// The instants between the old and the new watermark belong to the process that raised it. That
// process remembers these intervals, and grants older claims from them if their responses were lost
// or newer claims were written first.
//
// No instant at or before the floor can be claimed. The floor replaces watermarks that are dropped
// because they are too old or too many. A new Lease starts with its floor at the current time,
// because the claims of a deleted predecessor are unknown.
//
// A claim more than a minute ahead of the API server's clock is not written, so that a node with a
// wrong clock cannot take future firings from the others.
package kubernetes
