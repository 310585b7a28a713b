// Package roster manages the members of a cluster that was made by "yacron2 cluster init".
//
// The [Roster] lists each member's name, address, public key and vote. It is an agreed value in the cluster's
// store, and each node keeps its newest copy, with its private key, in its data directory ([Identity]). A [Node]
// derives a [Seat] from it, which is what package gossip needs instead of peers and certificate files.
//
// # Trust
//
// There is no CA. A certificate only carries a key: each process signs its own certificate, and the names and dates
// in it are not checked. TLS 1.3 proves that the peer holds the key, and the roster says which member the key belongs
// to. Removing a member revokes its key.
//
// # Protocol
//
// The cluster port has a second protocol, with one JSON message in each direction per connection. Members send
// each other their rosters, which reaches the nodes that have no store or have missed a change. A removed key gets
// only the answer "removed". An unknown key may only join, and only while an invitation is open.
//
// # Addresses
//
// A member is known by its key, and sets its own address. It may take over the address of a member that no
// longer answers there. A process that finds another process using the same key is a duplicate: it gets no
// Seat, and discards its stored states.
//
// # Votes
//
// A node joins without a vote, and works like a worker. The leader gives it a vote once it has the same jobs, unless
// that would make two voters. The store follows the voters one node at a time (see package register), and the next step
// waits until the store has caught up. So one voter becomes three at once, and three become one in these steps:
//
//	roster                  store
//	a, b                    a b c → a b
//	a, b (leaving)          a b → a       b must still answer
//	a, b (without a vote)   a
//
// # Workers
//
// A worker is a member that the leader does not give a vote. Promotion only removes that mark, and demotion
// takes the steps of b above. A role change therefore affects the store in the same way as a join or a
// removal, and successive majorities always overlap. Voters accept a new address from a worker, but never a
// roster. Other workers accept a worker's recovery only if they have also lost contact with the voters.
//
// # Confined workers
//
// A confined worker has no address. It asks the voters for an extract of the roster when gossip indicates a change.
// The voters accept only three things from the worker: its version, its job-set ID and its own removal. Confined
// workers join and leave often, so their keys are not listed as removed. Instead, a voter answers "removed" if its
// roster is newer than the worker's extract and does not contain the worker's key.
package roster
