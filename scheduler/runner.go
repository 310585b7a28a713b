package scheduler

import (
	"cmp"
	"io"
	"os"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/run/cgroup"
)

// Runner starts processes.
type Runner interface {
	// Start starts the command that spec describes. If the command cannot be started, Start returns a finished
	// Process with the reason in its Result.
	Start(spec run.Spec) Process
}

// Process is one started command. Its methods are safe for concurrent use.
type Process interface {
	// PID returns the process ID, or 0 unless the process exists.
	PID() int
	// GivenPID is like PID, but stays valid after the process exits. It returns 0 if the start failed.
	GivenPID() int
	// Done returns a channel that is closed when the Result is final.
	Done() <-chan struct{}
	// Result is valid once Done is closed.
	Result() run.Result
	// Cancel signals the run's processes, and does not wait for them to end.
	Cancel()
	// Kill is like Cancel, but does not wait for the killTimeout.
	Kill()
	// Log returns the last lines of output. The caller may keep them after the Process is gone.
	Log() *run.Log
}

var _ Process = (*run.Process)(nil)

// ProcessRunner runs real processes.
type ProcessRunner struct{}

// Start implements Runner.
func (ProcessRunner) Start(spec run.Spec) Process { return run.Start(spec) }

// runHost holds the settings that a run inherits from the agent or Trial that starts it.
type runHost struct {
	node           string
	environ        []string // environ is a result of inheritedEnvironment.
	tempDir        string
	stdout, stderr io.Writer
	log            hclog.Logger // log may be nil.
}

// runHost returns the settings that runs inherit from this agent. It does not require mu.
func (s *supervisor) runHost() runHost {
	return runHost{node: s.node(), environ: s.cfg.Environ, tempDir: s.cfg.TempDir, stdout: s.cfg.Stdout, stderr: s.cfg.Stderr, log: s.log}
}

// specOf describes a run that this agent supervises. mu is not held.
func (s *supervisor) specOf(active *activeRun, now time.Time) run.Spec {
	spec := active.spec(s.runHost(), now)
	if active.part() != history.CleanupPart { // The next agent would run an unfinished cleanup again.
		spec.BeforeSignal = func(t run.Termination) { s.journalTermination(active, t) }
	}
	return spec
}

// spec describes the process of the run's current part. It reads files, so mu is not held.
func (active *activeRun) spec(host runHost, now time.Time) run.Spec {
	job := active.job.ForPart(active.part())
	spec := run.Spec{
		JobName: job.Name,
		Env:     active.environment(host, cmp.Or(active.record.StartedAt, now)),
		Dir:     job.WorkingDirectory,
		Cred:    credential(job.RunAs),
		Nice:    job.Nice,
		Limits:  cgroup.Limits{Memory: job.MemoryLimit, CPU: job.CPULimit},

		ResolvePWD: !job.SetsVariable("PWD"),

		CaptureStdout: job.CaptureStdout || job.KeepStdout,
		PlainStdout:   job.KeepStdout,
		CaptureStderr: job.CaptureStderr,
		SaveLimit:     job.SaveLimit,
		SaveBytes:     job.SaveBytes(),
		MaxLineLength: job.MaxLineLength,
		StreamPrefix:  job.StreamPrefix,
		TempDir:       host.tempDir,

		ExecutionTimeout: job.ExecutionTimeout,
		KillTimeout:      job.KillTimeout,

		Stdout: host.stdout,
		Stderr: host.stderr,
		Logger: host.log,
	}
	if active.parts != nil {
		active.adaptToPart(&spec)
	}
	if active.output != nil {
		spec.Recorder = active.output
	}
	if job.MaskSecrets {
		spec.Secrets = func() []string { return active.secrets(host.environ) }
		spec.MaskUncaptured = (!spec.CaptureStdout || !spec.CaptureStderr) && active.hasSecrets(spec.Env)
	}
	if c := job.Crontab; c != nil {
		spec.Input, spec.MergeStderr = c.Input, true
		// As under cron, the directory may be missing. The home of the user "nobody" never exists.
		spec.DirOptional = true
		spec.Session, spec.Refusal = c.Session, c.Refusal(now)
	}
	readFileVariables(job, &spec)
	switch {
	case job.InContainer(): // See enterContainer.
	case active.files != nil && job.Script != nil:
		spec.Argv, spec.Env = job.ScriptArgv(active.files.Path(job.Script.Name), spec.Env)
	default:
		spec.Argv, spec.Env = job.Argv(spec.Env)
	}
	spec.Refusal = cmp.Or(active.valueError, spec.Refusal, withheldRefusal(job, host.environ, spec.Env), skippedRefusal(job, spec.Env))
	return spec
}

// credential returns the user that a run switches to, or nil if the run keeps the agent's user.
func credential(as *jobspec.RunAs) *run.Credential {
	if as == nil || as.UID == nil && as.GID == nil {
		return nil
	}
	c := &run.Credential{UID: uint32(os.Geteuid()), GID: uint32(os.Getegid()), Groups: as.Groups} //nolint:gosec // ids of the kernel
	if as.UID != nil {
		c.UID = *as.UID
	}
	if as.GID != nil {
		c.GID = *as.GID
	}
	return c
}
