// Package alarm detects overdue jobs and cluster problems, and reports each once. It also sends the
// heartbeat.
//
// All nodes share the runs and Alarms in the history, so any node can report. The node that runs
// PreferLeader jobs does so, because one exists as long as any node is up, even without a majority. It
// updates the Alarm before and after sending. If it dies in between, its successor resends the message
// with the same ID. A message is therefore duplicated only if its sender died, or if the reporting node
// cannot reach the nodes that know it was sent.
//
// A node without a majority waits longer, because the others may already have reported the problem.
package alarm
