package run

import (
	"io"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/scheduler/run/cgroup"
)

// Spec fully describes one run of one command. The only lookup at start is that of a bare program name
// in the PATH of Env.
type Spec struct {
	JobName string   // for StreamPrefix and texts
	Argv    []string // program and arguments; never empty
	Env     []string // the whole environment, KEY=value; each key at most once
	Dir     string   // "" inherits the agent's
	Cred    *Credential
	Input   string // standard input; "" is /dev/null
	Nice    int    // priority of its processes, -20 to 19; 0: the agent's. Not on Windows

	DirOptional bool // if Dir is no directory, the command starts in /
	ResolvePWD  bool // see Environment

	// Abort makes Start give up while it waits for the program or the directory. The command then never runs. After
	// context.DeadlineExceeded, the run has timed out. It may be nil.
	Abort <-chan error

	// Remote is nil unless the command only starts work elsewhere. Adopt and Resume need it too.
	Remote Remote

	Session Session
	Refusal string // if set, nothing is started, and this is the StartError

	// Limits apply before the command begins. If one cannot be set, the command runs without it,
	// with a note in the Result.
	Limits cgroup.Limits

	CaptureStdout bool
	CaptureStderr bool
	MergeStderr   bool   // standard error goes where standard output does, in order; CaptureStderr is ignored
	SaveLimit     int    // lines retained per stream
	SaveBytes     int    // if set, a stream of up to this size is retained whole; see Stream
	TempDir       string // for unfinished lines of more than 1 MiB; "" is the system's
	MaxLineLength int    // bytes without the newline; 0 or less: no limit
	StreamPrefix  string // {job_name} and {stream_name} are replaced, {{ and }} are braces
	PlainStdout   bool   // standard output is re-emitted without StreamPrefix

	// Secrets returns the texts to replace by *** in captured output; nil: none. It is called when a stream
	// has its first output, so that silent runs do not pay for it.
	Secrets func() []string
	// MaskUncaptured makes the streams that are not captured pass through this process, so that their Secrets are
	// replaced too. Their lines are re-emitted without a prefix, and are neither retained nor recorded.
	MaskUncaptured bool
	// Log, if set, is used instead of a new log, and stays open when the process ends. Consecutive processes can share it.
	Log *Log
	// Recorder gets every captured line; it may be nil.
	Recorder Recorder

	ExecutionTimeout time.Duration // 0: none
	KillTimeout      time.Duration // from SIGTERM to SIGKILL; 0: SIGKILL at once

	// BeforeSignal, if set, is called before Cancel or ExecutionTimeout signals the run, so that the caller can store the
	// Termination for Adopt. The signal waits until the call returns, and is not sent if the run has ended by then.
	// Both causes can call the function at the same time.
	BeforeSignal func(Termination)

	// Stdout and Stderr receive the re-emitted lines of captured streams. Without MaskUncaptured, any other stream goes
	// directly to its writer if that is an *os.File or a Lender, and otherwise to /dev/null. If both are Lenders, they must be the
	// same one. Runs share these writers, so Write must be safe for concurrent use. nil re-emits nothing.
	//
	// Stderr gets whole lines of valid UTF-8. Stdout gets the bytes as they were written, apart from Secrets and the
	// prefix, so a Write can end within the last line or within a line that exceeds MaxLineLength.
	Stdout, Stderr io.Writer
	// AwaitWrites lets a Write that blocks delay the end of the run, unless the run is cancelled or has timed out.
	// Otherwise such a Write only holds up the run's output; see also Shared.
	AwaitWrites bool

	// Logger gets warnings about truncated lines and pipes left open; it may be nil.
	Logger hclog.Logger
}

// RecordedPiece is the size of the pieces in which a Recorder gets a line of more than 1 MiB, in bytes before
// invalid UTF-8 is replaced.
const RecordedPiece = 32 << 10

// Recorder stores the whole output of a run.
type Recorder interface {
	// Record stores a batch of output lines. The argument number is the index of the first line, counting from 0. If partial
	// is set, the batch is only a piece of one long line, and more pieces follow. Calls are made in order and never
	// concurrently. No further output is processed until a call returns.
	Record(number uint64, batch Batch, partial bool)
	// Last returns some of the last lines that it has, and the number of all. An adopted run continues after them.
	Last() (lines []Line, count uint64)
	// Replay passes on all lines that it has, and of a long one only the end.
	Replay(take func(Line))
}

// Credential is the user a run switches to. It needs root.
type Credential struct {
	UID, GID uint32
	Groups   []uint32 // supplementary groups, replacing the agent's; nil: none
}

// Exit codes of runs that ended otherwise than by their own exit status; a process
// killed by signal N has exit code -N.
const (
	ExitNotFound      = 127  // missing program or directory, or no resources to start one
	ExitNotExecutable = 126  // may not be executed, or the user switch failed
	ExitTimeout       = -100 // ExecutionTimeout passed
	ExitUnknown       = -101 // the process has ended, and the system does not report how
)

// Stream is what was retained of one captured stream: the first SaveLimit/2 lines
// and the last of the rest up to SaveLimit lines in all. Each of the two parts has
// at most 1 MiB and one more line. A line of more than 1 MiB counts with its whole
// length, but only 128 KiB of each end are kept, with a note between them.
//
// With SaveBytes, the first part instead has that many bytes, including newlines, in lines of any number and length.
// The second part then has at most 512 KiB and one more line.
type Stream struct {
	Captured  bool
	Text      string // retained lines, with one marker line where the middle was dropped
	Discarded int    // lines dropped from the middle
}

// Empty reports whether the stream produced nothing that counts.
func (s Stream) Empty() bool { return s.Text == "" && s.Discarded == 0 }

// Names of the streams, as in Line.Stream and {stream_name}.
const (
	StdoutName = "stdout"
	StderrName = "stderr"
)

var streamNames = [...]string{StdoutName, StderrName}

// Line is one captured line. Its JSON form is stored, and sent to other nodes.
type Line struct {
	Stream string `json:"s"`           // StdoutName or StderrName
	Text   string `json:"t"`           // without newline; valid UTF-8
	At     int64  `json:"a,omitempty"` // when it was read, in milliseconds since 1970; 0: not known

	// Shortened is set if Text is only a part of a long line.
	Shortened bool `json:"c,omitempty"`
}

// Batch is one or more captured lines that were read together.
type Batch struct {
	Stream string // as in Line
	Text   []byte // without the last newline; valid UTF-8. The buffer is reused, so a receiver must not keep it
	At     int64  // as in Line
}

// Result describes how a run ended.
type Result struct {
	PID        int // 0 if nothing was started
	StartedAt  time.Time
	FinishedAt time.Time // when the process ended, not when its pipes were drained
	ExitCode   int
	StartError string // why nothing was started, without any of the environment
	Cause      string `json:",omitempty"` // what has ended remote work from outside, or ""
	TimedOut   bool
	Cancelled  bool // Cancel was called before the end
	Stdout     Stream
	Stderr     Stream
	Notes      []string // e.g. pipes closed under a grandchild

	OutOfMemory bool // the kernel killed one of its processes; known only with a memory limit
	// BelowMemoryLimit is set with OutOfMemory if the machine or a parent cgroup ran out of memory, and the run did not
	// exhaust its own limit. It is known only with cgroup version 2.
	BelowMemoryLimit bool

	// AllEnded is set if the run was cancelled or timed out, and this agent then saw every process of the run end.
	// It is false whenever that is not proven: a process survived SIGKILL or could not be signalled, /proc did not
	// show all processes, an unknown process kept the output open, or the Handover says that an earlier agent had
	// begun to end the run. It is always false on systems other than Linux. After Adopt, only the caller can know
	// whether an earlier agent had begun to end the run.
	AllEnded bool

	UserCPU, SystemCPU time.Duration // of the process and the descendants it waited for
	MaxRSS             int64         // bytes, of the largest of them; 0: no more than this process's own
}

// Started reports whether a process was started at all.
func (r Result) Started() bool { return r.PID != 0 }

// Duration is the time from the start of the process to its end.
func (r Result) Duration() time.Duration { return r.FinishedAt.Sub(r.StartedAt) }
