// Package health decides whether jobs and nodes are healthy. It uses no clock, lock, goroutine or I/O.
//
// Start with [Evaluate]. It takes a job's settings ([Policy]), what the node knows about the job ([Timeline]) and the
// current time. It applies a set of rules, and returns a [Verdict] whose checks say which problems the job has.
// Package inspect collects the timelines. The test transcripts in testdata specify the rules by example. The
// following files contain the rules:
//
//	results.go, misses.go        describe the failed runs and missed firings that the ledger lists as problems
//	rerun.go                     turns the ledger's remedy into a command
//	service.go                   decides when a job that keeps a process running has recovered
//	deadline.go, grace.go        decide whether the job has succeeded in time
//	suspensions.go               finds the pauses and drains, which do not count against that deadline
//	slots.go                     finds the waits for a slot that a healthy job holds, which do not count either
//	longrun.go, interrupted.go   find runs that hang, and runs whose node does not answer
//	failing_host.go              finds hosts on which jobs keep failing although retries on other hosts succeed
//	unaccounted.go               finds firings that should have a record but do not
//	parts.go                     finds failed cleanups, and jobs that their condition keeps skipping
//	alert_after.go               holds back the notifications of a job with alertAfter
//	sla*.go                      check the limits in the job's sla setting
//	verdict.go                   turns the findings into conditions for users, each with its cause and advice
//	blocked.go                   decides which steps of a chain are blocked by an earlier job
//	check.go                     decides which problems are open, resolved or unknown
//
// The commands and the dashboard show [Verdict.Health]. The /problems endpoint, the metrics and onProblem report the
// failing checks of the same verdict.
//
// A problem of a node or of the cluster is called a trouble. cluster.go derives troubles from this node's view of the
// election, and trouble.go derives them from what a node reports. advice.go contains the descriptions and the advice
// that the commands print for troubles.
//
// Usually one node runs a job for the whole cluster. For an EveryNode job, or if there is no election, each host
// instead decides its own firings: it schedules and runs the job independently of the other hosts. Such a host
// evaluates its own timeline, and sends the result to the other nodes as a [JobReport]. Each node includes these
// reports in the timeline from which it evaluates the job as a whole.
package health
