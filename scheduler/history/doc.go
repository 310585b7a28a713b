// Package history stores runs, and missed firings with their reasons. Start with [DB], and with the record
// types [Run] and [Missed].
//
// Records are keyed by job name, so a job that is removed and added again keeps its history. For renames, see names.go.
// Retention is limited per job and in total, so that neither frequent jobs nor many short-lived names exhaust
// memory. At the total limit, the job with the most records loses its oldest.
//
// A [DB] answers queries from memory. A DB that was opened with [OpenFile] also writes its changes to a write-ahead
// log and a bbolt file in the background (writer.go, wal.go), so that it survives a restart and can detect
// interrupted runs.
//
// If a write fails, the DB logs the error, continues in memory and retries the write. Meanwhile, a separate marker
// file records the time up to which jobs may have started, so that the agent does not repeat those firings after a
// restart (marker.go). If a write hangs, nothing waits for it for more than a few seconds.
//
// A DB holds only the recent records. Package archive keeps all records for longer; see [DB.Feed].
//
// In a cluster, the DB of each node is a replica, which has a random ID and numbers its own changes. [Replica.Batch]
// exports changes, and [Replica.Merge] imports the changes of other nodes. [Record.Replaces] chooses between several
// records of one event.
package history
