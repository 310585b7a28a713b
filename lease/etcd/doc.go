// Package etcd stores the lease of a cluster in etcd 3.4 or newer. Start with [New] and [Store], which
// implements [lease.Store].
//
// The leader record is one key, the election name. Its value is the holder's node name, and it is
// attached to the holder's etcd lease. It is created only if it does not exist, so its create
// revision identifies the hold and is the fencing token.
//
// All other data is below that key, so a role needs read and write access only to NAME and to the
// prefix NAME/:
//
//	NAME/released     the token of the holder that released the record
//	NAME/reboot       which @reboot jobs have run, by job-set ID
//	NAME/state/...    the head and the buckets of [lease.Buckets]
//	NAME/pages/NODE   the page that the node publishes for the others
//
// Each write of the leader is a transaction that also checks the record's create revision.
package etcd
