// Package alarm decides when to send a notification about a problem, and which node of a cluster sends it.
//
// Start with [Watcher], which runs the checks that [Settings] selects. A node's [Role] determines which problems it
// reports. A Watcher has two parts:
//
//   - hookWatcher (hooks.go) detects overdue jobs, waiting approvals and cluster problems, and reports each once to
//     onLate, onApproval or onTrouble. It also sends the heartbeat.
//   - problemWatcher (problems.go) reports the problems that package health lists to onProblem.
//
// Each part has its own state, its own lock and its own records in the history, and neither lock is taken while the
// other is held. The only call between the parts is the heartbeat's check for undelivered problems.
//
// # Hooks
//
// All nodes share the runs and Alarms in the history, so any node can report. The node that runs PreferLeader
// jobs sends the reports, because such a node exists as long as any node is up, even without a majority. It
// updates the Alarm before and after sending. If it dies in between, its successor resends the messages with
// the same IDs. A message is therefore duplicated only if its sender died, or if the reporting node cannot
// reach the nodes that know it was sent.
//
// A node without a majority waits longer, because the others may already have reported the problem.
//
// # onProblem
//
// Only some nodes may have onProblem, so those nodes choose their own sender; see [Watcher.ProblemSender]. Messages stay
// in the records until the receivers have accepted them, and the other nodes take over the messages that the sender
// cannot deliver. Each [Route] has its own record of a problem, so the routes are notified independently. fold.go
// combines the problems of several hosts into one alert. If no member has onProblem, the voters that have sendmail take
// its place in the same way; see default_mail.go.
//
// # Nodes that disagree
//
// Nodes with different jobs or settings share their records too, but each group of them has its own
// reporting node. These rules keep the groups from contradicting each other:
//
//   - A group that sees another group with a majority leaves the reports to that group. Without a majority,
//     the groups report in the order of their names.
//   - The end of a problem is reported by the group that reported its start, unless that process is gone.
//   - If two processes disagree, each overrides the other's record only once, unless the result of its own check
//     changes. This limits the number of messages when they cannot see each other.
//
// author.go implements the last two rules for both parts.
package alarm
