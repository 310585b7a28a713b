// Package audit recomputes the firings that were due, and compares them with the records. It has no clock and
// no I/O.
//
// Each node notes which [Set] of schedules it has loaded: at its start, at each change, once an hour, and at its
// stop. The other nodes note its removal, after which nothing is due on it.
//
// A [Timeline] of these notes gives the schedule of a job at any time. A due firing has a record of a run,
// a miss or a skip. Without one it is unaccounted, unless it falls into one of these cases, and is then listed
// as not judged:
//
//   - The caller knows of a [Gap] at its time, such as records that have yet to arrive.
//   - It lies between a change and the nearest record. Notes do not say when exactly a cluster switched to a new
//     schedule, or took up work after a start. The job's state says so for the present schedule: see [scheduler.Progress].
package audit
