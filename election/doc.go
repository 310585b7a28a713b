// Package election holds the pure logic of leadership, job ownership and @reboot votes. It has no clock, no
// goroutine, no I/O and no hidden state; instants and randomness are arguments, and the voter's state is
// a value that its owner keeps.
//
// # From rows to a decision
//
// A node keeps one [Peer] row per configured peer. Every exchange with a peer, failed
// ones included, is an [Observation], and [Observe] is the only way in which a row
// changes. The rows and a few facts about the node itself are a [State]; [NewView]
// computes everything that follows from it once, and the [View] never changes
// afterwards. [Decide] and [DecideReboot] are the only places that say
// whether this node runs a job, always with a stable code and a reason in words.
// A lease backend fills in [Lease] instead of rows.
//
// Terms:
//
//	N, quorum     the cluster size, and its strict majority N/2 + 1
//	mutual        a peer that agrees with this node and says the same of this node
//	eligible      a mutual peer that can itself see a quorum, or a bridge candidate:
//	              what this node vouches for
//	bridge        a node out of reach that enough mutual peers agree with
//	contender     a node out of reach that might take itself for the owner
//	hold          the time in which a fresh manager's view still converges
//	twin          another process with this node's name
//	ready         a node that has what a job needs to start, such as its account
//	worker        a node without a vote; none of the terms above includes it
//
// Views differ for moments, so a view alone can't keep a firing from running twice. The store of package core does.
//
// # One-shots
//
// On gossip, an @reboot job runs on the process for which a strict majority of N has voted, under the job-set id.
// Only the records show whether it ran, so a grant is itself such a record ([OneShots]), to be sent to the peers
// at once. A voter refuses a job that is recorded for any process but the claimant, and refuses everything until
// it has merged the state of enough peers since its start. The records live in memory: when all processes that
// knew are gone, it is a new boot.
//
// The claimant first asks with Probe set, and claims only when a majority would grant: a vote cast before the
// cluster is ready would block the eventual leader. It keeps a [Tally], and casts its own vote last. And it
// abandons a pending one-shot only if it ran elsewhere, not because of its own recorded votes.
package election
