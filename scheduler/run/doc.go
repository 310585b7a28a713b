// Package run executes one command: its process group, output, time limits and exit. Begin with [Start], which
// takes a [Spec] and returns a [Process]. A finished Process has a [Result].
//
// # A run
//
// Start launches the command in a session and process group of its own, with
// /dev/null as standard input, and never fails: a command that cannot be started
// gives a Process that is done already, with exit code 127 or 126 and the reason in
// Result.StartError. It can hang on a dead mount; see Spec.Abort.
//
// A run is over when its process has ended and every captured stream has reached its
// end. A process left in the background may keep a pipe open for ever, so the streams are
// cut DrainWait after the end of the first process, with a note in the Result. What is
// written later is only masked and re-emitted. After this process has exited, it is discarded
// on Linux; elsewhere the pipe is then closed, and writing to it raises SIGPIPE.
//
// Cancel and ExecutionTimeout send SIGTERM to the run's processes, and SIGKILL after KillTimeout. Such a run waits until
// they have all ended, even if the first process exits earlier. On Linux, the run's processes are its session, its
// descendants and their sessions; see members_linux.go. They are its process group on other Unix systems, and a job
// object on Windows.
//
// # What a run costs
//
// Each run has one goroutine that waits for the process, and one for each captured stream. These goroutines wait in
// the network poller, so they do not block threads. Start may be called from a few goroutines at once. This helps on
// a busy machine, because each fork waits until its child has called exec, and the waits can then overlap.
//
// Nothing is left when Done is closed, except a goroutine that is stuck in a Write to Spec.Stdout or
// Spec.Stderr, or on a dead mount. It stays until that call returns. The goroutine of a stream that was cut
// stays until the last process has closed that stream.
//
// # Output
//
// Secrets are masked in the captured bytes, which are then split at newlines only. Each line is decoded as
// UTF-8 (invalid bytes become U+FFFD), retained as Stream says, kept in the live Log, recorded, and re-emitted
// with its prefix. Standard output is re-emitted without being decoded or truncated. Memory is bounded for any amount
// of output: a line of more than 1 MiB waits for its end in a temporary file, and only its two ends are logged. Stream
// says how much of the line is retained.
//
// # Processes that outlive the agent
//
// On Linux a captured stream has a reader even if the agent is killed, because the job holds
// both ends of its pipe. The job continues, and waits once the pipe is full (64 KiB). A later
// agent that knows its Identity takes it over with Adopt. If the run was being ended, that agent also needs its
// Termination, because the first process may have exited already.
//
// To hand a run over, the old agent calls Detach and its successor calls Resume. A handover also preserves the output
// so far and the state of a cancellation. If the successor is the same process after an exec, it inherits the pipes
// and remains the parent, so no output or exit code is lost.
//
// # Remote work
//
// A run with a [Remote] lasts until that work is over, even if the run's process has exited or was lost in a crash. The time
// limit and Cancel apply to the work.
//
// # Waiting for children
//
// Every run waits for its own pid and for nothing else, so it cannot take the status
// of another child of this process. See Reaper for processes that are PID 1.
package run
