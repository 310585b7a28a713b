// Package register is the store of package core for a cluster without a database: one CASPaxos register for
// each key, with no log, leader or snapshots. It has no clock, lock, goroutine or I/O. Start with [Node],
// which is one agent's proposer and acceptor. Its caller passes in each [Message] and carries out the
// resulting [Effects].
//
// A write takes two round trips, prepare and accept. A node that wrote last keeps its ballot, so its next write
// takes one, like a [Node.Read]. All requests of one [Node.Ready] share one message and one sync.
//
// CASPaxos assumes that acceptors never forget. Nodes may lose their disks, so these rules are added:
//
//   - Horizon. All that an acceptor may have forgotten lies before now - age + margin, where age is how long it
//     has run with its disk. It is silent until then, and refuses earlier epochs for keys without a value.
//   - Clocks. An acceptor ignores a request whose time differs from its own by more than Config.Skew. A proposer
//     takes over a ballot only from answers of a majority, and prepares again after its own clock was set.
//   - Fence. A read is exact if the nodes that returned a value meet every majority. Otherwise the client is
//     told up to when writes may be lost, by the clock that is furthest ahead among those that answered.
//   - Refill. Nodes tell each other the ballots of their copies. An owner rewrites the keys that a member lacks,
//     so a rolling restart without disks stays exact. There are no periodic writes.
//   - Members. The list of members has a version and a register of its own. It moves towards the configured
//     list by one node at a time, after each key was written under the present list. The keys are those that
//     a majority has reported since it adopted that list.
//
// A worker proposes and follows the values like any node, but never accepts. Majorities are counted only in the list
// of members, so nodes that disagree on who is a worker lose messages, and nothing else.
//
// Two things can still make two nodes act on different values: losing a disk during a change of members or
// while clocks are set back, and a majority of the configured list that consists of new nodes, or of the
// survivors of Config.RecoverAfter, while the other members are running out of its reach.
//
// exhaustive_test.go checks these rules in every order of events in a small cluster.
package register
