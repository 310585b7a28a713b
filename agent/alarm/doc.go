// Package alarm detects overdue jobs, waiting approvals and cluster problems, and reports each once. It also
// sends the heartbeat. Start with [Watcher], which runs the checks that [Settings] selects. A node's [Role]
// determines which problems it reports.
//
// All nodes share the runs and Alarms in the history, so any node can report. The node that runs PreferLeader
// jobs sends the reports, because such a node exists as long as any node is up, even without a majority. It
// updates the Alarm before and after sending. If it dies in between, its successor resends the messages with
// the same IDs. A message is therefore duplicated only if its sender died, or if the reporting node cannot
// reach the nodes that know it was sent.
//
// A node without a majority waits longer, because the others may already have reported the problem.
//
// Nodes with different jobs or settings share their records too, but each group of them has its own
// reporting node. These rules keep the groups from contradicting each other:
//
//   - A group that sees another group with a majority leaves the reports to that group. Without a majority,
//     the groups report in the order of their names.
//   - The end of a problem is reported by the group that reported its start, unless that process is gone.
//   - If two processes disagree, each overrides the other's record only once, unless the condition that it observes changes.
//     This limits the number of messages when they cannot see each other.
//
// onProblem uses the same records for the problems that package health lists. Only some nodes may have that setting,
// so they choose their own sender; see [Watcher.ProblemSender]. Its messages stay in the records until the
// receivers have accepted them, and the other nodes take over those that the sender cannot deliver.
// Each [Route] has its own record of a problem, so the routes are notified independently. fold.go
// combines the problems of several hosts into one alert.
package alarm
