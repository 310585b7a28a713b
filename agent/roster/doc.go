// Package roster manages the members of a cluster that was made by "yacron2 cluster init".
//
// The [Roster] lists each member's name, address, public key and vote. It is an agreed value in the cluster's
// store, and each node keeps its newest copy, with its private key, in its data directory ([Identity]). A [Node]
// derives a [Seat] from it, which is what package gossip needs instead of peers and certificate files.
//
// # Trust
//
// There is no CA. A certificate only carries a key: each process signs its own, and nobody checks its names or
// dates. TLS 1.3 proves that the other end has the key, and the roster says whose it is. Removal is revocation.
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
// A node joins without a vote, and works like a worker. The leader gives it a vote once it has the same jobs,
// unless that would make two voters. The store follows the voters one node at a time (see package register), and
// the next step waits for that. So one voter becomes three at once, and three become one in these steps:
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
// A confined worker has no address. It asks the voters for an extract of the roster when gossip hints at a change, and
// they take nothing from it but its version, its job-set ID and its own removal. Such workers come and go, so their keys
// are not listed as removed: a voter whose roster is newer than the extract and lacks the key answers "removed".
package roster
