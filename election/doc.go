// Package election holds the pure logic of leadership, job ownership and claims. It has no clock, no
// goroutine, no I/O and no hidden state; instants and randomness are arguments, and the voter's state is
// a value that its owner keeps.
//
// # From rows to a decision
//
// A node keeps one [Peer] row per configured peer. Every exchange with a peer, failed
// ones included, is an [Observation], and [Observe] is the only way in which a row
// changes. The rows and a few facts about the node itself are a [State]; [NewView]
// computes everything that follows from it once, and the [View] never changes
// afterwards. [Decide], [DecideRetry] and [DecideReboot] are the only places that say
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
//
// # Claims
//
// Views differ for moments, so a view alone can't keep a firing from running twice.
// Before a Leader firing runs, its claimant asks all nodes, and each node gives its
// vote for a firing (job and scheduled instant) to one process only, ever. The claimant
// runs what a strict majority of N granted. Two majorities of one N share a node, and
// that node voted once, so no firing runs twice, whatever the views say.
//
// [Votes] is the state of one voter. Evaluation is pure and recording explicit, so that the owner can make
// votes durable in between. The owner of a Votes value must follow this order, and allow no other access
// to the value meanwhile:
//
//  1. b := votes.Evaluate(context, request)
//  2. with durable votes: write b.Cast and wait until it is on disk. If the write
//     fails, grants become RefusedStorage and step 3 is skipped.
//  3. votes.Record(b.Cast, clock)
//  4. only now send b.Answers, or act on them.
//
// Pruning follows the same order: p := votes.Expired(clock, oldest), write all of p in one transaction,
// then votes.Prune(p). A failed write prunes nothing. A vote is forgotten when it is old and its firing,
// as all before it, is settled. It is replaced by a closed range of the job ([Ranges]). Firings of any
// age can be granted otherwise, so that one that no node ran yesterday can run today.
//
// [NewVotes] is for a node that may have voted before a restart and lost those votes: scheduled firings
// from before its start are fenced off. [RestoreVotes] lifts the fence, so it is right only for a store
// that existed before this start, belongs to this node and can't have missed a vote.
//
// The claimant never asks before the scheduled instant by its own clock. It asks its
// peers first, keeps a [Tally] per firing, and casts its own vote through its own Votes
// when [Tally.OwnVoteDue] says so: last, so that an attempt without a chance leaves no
// vote behind. A granted firing is consumed: the claimant never asks for it again in
// this process, since voters grant a repeated request of the same process again.
//
// Competing claimants can split the votes of a firing so that none of them gets a majority.
// [Verdict.Unclaimable] is the proof of that, and the firing is then claimed again under the
// next number: [Firing.Claim].
//
// # One-shots
//
// The claim of an @reboot job is a firing with the zero instant, under the job-set id. Only the records
// show whether it ran, so a grant is itself such a record ([Votes.RanJobs], [Votes.RanHolders]), to be
// sent to the peers at once. A voter refuses a job that is recorded for any process but the claimant,
// and refuses everything until it has merged the state of enough peers since its start. The records live
// in memory: when all processes that knew are gone, it is a new boot.
//
// The claimant must follow two rules. It first asks with Probe set, and claims only when a majority
// would grant: a vote cast before the cluster is ready would block the eventual leader. And it abandons
// a pending one-shot only if it ran elsewhere, not because of its own recorded votes.
package election
