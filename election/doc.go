// Package election holds the pure logic of leadership, job ownership and @reboot votes. Times and randomness
// are passed as arguments, and the caller keeps all state. The package uses no clock, goroutine or I/O. Start
// with [NewView] and [Decide].
//
// # From rows to a decision
//
// A node keeps one [Peer] row per configured peer. Every exchange with a peer, failed ones included, is an
// [Observation], and [Observe] is the only way in which a row changes. The rows and a few facts about the node
// itself form a [State]. [NewView] derives an immutable [View] from the State. [Decide] and [DecideReboot] use
// the View to say whether this node runs a job, and return a stable code and a human-readable reason. A lease
// backend fills in [Lease] instead of rows.
//
// # Terms
//
//   - N is the cluster size, and the quorum is its strict majority, N/2 + 1.
//   - A node agrees with a peer if the peer answered their latest exchange and has the same job-set ID, which is a
//     fingerprint of the job definitions.
//   - A peer is mutual if this node agrees with the peer, and the peer reports that it agrees with this node. Both must
//     also have the same cluster size and election settings.
//   - A bridge is a node that this node cannot reach, but that is known to have a quorum. This node knows that because
//     enough of its mutual peers report the bridge as one of their own mutual peers.
//   - An eligible node is a bridge, or a mutual peer that has a quorum. This node vouches for the eligible
//     nodes by listing them in its report.
//   - A contender is an unreachable node that might consider itself the owner of a job.
//   - The hold is the wait after startup, while the view is still converging.
//   - A twin is another process with this node's name.
//   - A node is ready for a job if it has everything that the job needs, such as the job's account.
//   - An impaired node has a failing disk or a slow link. It owns a job only if no healthy node can.
//   - A worker is a node without a vote. It does not count toward N or the quorum, and is never a mutual
//     peer, a bridge or a contender.
//
// The views of two nodes can differ briefly, so the election alone cannot prevent a firing from running twice.
// Package core prevents that with a compare-and-swap on the store.
//
// # One-shots
//
// A one-shot is the single run of an @reboot job in a cluster. With the gossip backend, it runs on the process
// that wins a strict majority of votes for the current job-set ID. Each vote is recorded in [OneShots] and
// sent to the peers immediately, because these records are the only evidence that the job ran. A voter refuses
// a claim if it has recorded the job for a different process. After starting, it refuses all claims until it
// has merged the records of enough peers. The records are kept in memory, so the cluster counts as rebooted
// once every process that held them has exited.
//
// The process that asks for the votes is called the claimant. The claimant first sends a trial [Ballot] with Probe set,
// which the voters answer without recording a vote. It asks for real votes only if a majority would grant them, because
// a vote that was cast before the cluster is ready would block the node that eventually becomes the leader. The
// claimant counts the answers in a [Tally], and casts its own vote last. It abandons a pending one-shot only if the job
// ran elsewhere. A record of a vote for the claimant itself does not count as evidence of such a run.
package election
