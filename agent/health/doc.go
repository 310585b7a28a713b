// Package health decides whether jobs and nodes are healthy. It uses no clock, lock, goroutine or I/O.
//
// Start with [Evaluate]. It takes a job's [Policy], its [Timeline] and the time, and returns a [Verdict] with the job's
// checks. Package inspect collects the timelines, and the transcripts in testdata specify the rules.
//
//	results.go, misses.go          which failed runs and missed firings still count
//	stopped_round.go, rerun.go     when a round of a chain is done, and which command repairs a firing
//	service.go                     how a process that is kept alive recovers
//	deadline.go, grace.go          whether the job has succeeded in time
//	suspensions.go, slots.go       the time that does not count: pauses, drains and waits behind healthy jobs
//	longrun.go, interrupted.go     whether a run hangs, or its node does not answer
//	failing_host.go                whether retries on other hosts hide a host on which jobs fail
//	unaccounted.go                 whether a firing has no record
//	sla*.go                        the limits of the job's sla
//	verdict.go                     the conditions that follow, with their causes and advice
//	blocked.go                     which steps of a chain an earlier job blocks
//	check.go                       which problems are open, resolved or unknown
//
// The commands and the dashboard show [Verdict.Health]. /problems, the metrics and onProblem report the failing checks of
// the same verdict. A problem of a node or of the cluster is called a trouble. cluster.go derives troubles from the
// election's view, trouble.go derives them from what a node reports, and advice.go words them for the commands.
//
// A host that decides its own firings evaluates its own timeline, and sends the result to the other nodes as a
// [JobReport]. The reports are part of the timeline from which each node evaluates the job as a whole.
package health
