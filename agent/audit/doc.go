// Package audit recomputes the firings that were due, and compares them with the records. It has no clock and
// no I/O. Start with [Timeline] and [Evidence], the two inputs of an audit. Package trail collects them.
// An audit handles one [Part] of a job at a time, and keeps only a batch of its records in memory.
//
// Each node records which [ScheduleSet] it has loaded: at its start, at each change, once an hour, and at
// its stop. When a node is removed, the other nodes record the removal, and no later firings are expected from
// it.
//
// A [Timeline] of these annotations gives the schedule of a job at any time. Each due firing should have a record of
// a run, a miss or a skip. A firing without a record counts as unaccounted, except in the following cases,
// which are listed as not judged:
//
//   - The caller knows of a [Gap] at its time, such as records that have yet to arrive.
//   - The firing lies between a change and the nearest record. The nodes' annotations do not give the exact time at
//     which the cluster switched to a new schedule, or resumed scheduling after a start. That time is known only for
//     the current schedule, from the job's state; see [scheduler.Progress].
package audit
