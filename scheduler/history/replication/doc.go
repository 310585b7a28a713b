// Package replication gives all nodes of a cluster the same record of runs, missed firings, pauses and silences. Start
// with [Replicator]. It reaches the other nodes through a [Network] with the gossip backend, and through a
// [Board] with a lease backend.
//
// Every node writes only its own records, into its own replica, and numbers the changes. A change is sent to all
// other nodes at once. Changes lost in transit or made while a node was down are requested by number: when two
// nodes connect, when a change arrives whose predecessor is missing, and once per compareEvery with one node
// in turn. Any node can supply the records of any other node, so the history of a node that has left
// permanently stays complete.
//
// A record that arrives late, or not at all, never lets the schedule start a Leader firing twice. The comment of
// package core lists what does depend on these records.
//
// A confined worker gets only the records of its jobs; see confined.go.
//
// Nodes whose backend is a store have no connections to each other. They write their newest changes into a
// page of that store, and use the same page to request changes that they have missed; see [Replicator.Post].
package replication
