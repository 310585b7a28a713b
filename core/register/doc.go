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
//   - Horizon. Any write that an acceptor may have forgotten happened before its horizon, now - age + margin, where
//     age is how long the acceptor has run with its current disk. The acceptor does not respond until the horizon has
//     passed, and refuses earlier epochs for keys without a value.
//   - Clocks. An acceptor ignores a request whose time differs from its own by more than Config.Skew. A proposer
//     takes over a ballot only from answers of a majority, and prepares again after its own clock was set.
//   - Fence. A read is exact, which means that it cannot have missed a write, if the nodes that returned a value
//     overlap with every possible majority. Otherwise the client is given the time up to which writes may have been
//     lost, according to the responding node whose clock is furthest ahead.
//   - Refill. Nodes tell each other the ballots of their copies. If a member is missing a key, the key's owner writes
//     the key again. Reads therefore stay exact during a rolling restart of nodes without persistent disks. There are
//     no periodic writes.
//   - Members. The list of members has a version and a register of its own. It moves towards the configured
//     list by one node at a time, after each key was written under the present list. The keys are those that
//     a majority has reported since it adopted that list.
//
// A worker proposes and follows the values like any node, but is never an acceptor. Only the list of members counts
// towards a majority, so if nodes disagree about which nodes are workers, the only effect is lost messages.
//
// Two nodes can still act on different values in two cases. The first is that a disk is lost during a change of
// members, or while clocks are set back. The second is that new nodes, or the survivors of Config.RecoverAfter, form
// a majority of the configured list while the other members are still running but unreachable.
//
// exhaustive_test.go checks these rules in every order of events in a small cluster.
package register
