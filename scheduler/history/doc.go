// Package history stores runs, and missed firings with their reasons. Start with [DB], and with the record
// types [Run] and [Missed].
//
// Records are keyed by job name, so a job that is removed and added again keeps its history. Retention
// is limited per job and in total, so that neither frequent jobs nor many short-lived names exhaust
// memory. At the total limit, the job with the most records loses its oldest.
//
// A [DB] answers queries from memory. With [OpenFile] it also writes its changes to a write-ahead log and a
// bbolt file in the background (writer.go, wal.go),
// survives a restart and detects interrupted runs. If a write fails, it logs the error,
// continues in memory and retries, and a marker keeps the next agent from repeating firings (marker.go).
// If a write hangs, nothing waits for it for more than a few seconds.
//
// A DB holds only the recent records. Package archive keeps all records for longer; see [DB.Feed].
//
// In a cluster, the DB of each node is a replica, which has a random ID and numbers its own changes. [Replica.Batch]
// exports changes, and [Replica.Merge] imports the changes of other nodes. [Record.Replaces] chooses between several
// records of one event.
package history
