package run

import (
	"context"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/scheduler/run/cgroup"
)

const (
	// DrainWait is how long the captured streams may stay open after the process
	// has ended before they are cut.
	DrainWait = 5 * time.Second

	// stuckWait is how long a run waits for a stream after closing its pipe. The stream ends immediately
	// unless a write to the shared output blocks.
	stuckWait = time.Second

	// killedWait is how long a run waits for its remaining processes after SIGKILL. A process on a dead mount may never exit.
	killedWait = 10 * time.Second

	// Polling intervals for the processes of a run that is being ended.
	pollMin = 5 * time.Millisecond
	pollMax = 100 * time.Millisecond
)

// Process is one run of one command, from Start to its Result. All methods are safe
// for concurrent use.
type Process struct {
	settings settings
	logger   logger
	log      *Log
	ownsLog  bool
	streams  [2]*stream // by tag; nil: not captured
	child    *child     // nil: not started
	cgroup   cgroup.Group
	blocked  atomic.Bool // see Blocked

	unkillable   atomic.Bool       // see Unkillable
	beforeSignal func(Termination) // from Spec
	awaitsWrites bool              // see Spec.AwaitWrites

	remote        Remote          // from Spec
	following     context.Context // for remote.Await; it ends when the run is detached
	stopFollowing context.CancelFunc

	// The result of Lender.Lend; nil if the run has not borrowed a file.
	borrowed *os.File
	giveBack func()

	// Only the goroutine that waits for the process uses these fields.
	awaited      bool // awaitAll has waited
	hasSurvivors bool // see survivorNote
	remoteEnd    RemoteEnd

	ending chan struct{} // closed when the processes are signalled to end
	killed chan struct{} // closed when the processes were sent SIGKILL
	done   chan struct{}
	result Result // complete when done is closed

	mu         sync.Mutex // guards what follows
	exited     bool       // the first process and any remote work have ended; other processes may live on
	onlyRemote bool       // the process has ended, and only the remote work may remain
	over       bool       // the run has ended, or was detached
	detached   bool
	timedOut   bool
	cancelled  bool
	limitTimer *time.Timer // ExecutionTimeout
	killTimer  *time.Timer // KillTimeout
	killAt     time.Time   // when killTimer fires
}

// exit is what the system reports about an ended process.
type exit struct {
	code   int
	at     time.Time
	user   time.Duration
	system time.Duration
	maxRSS int64
}

// Start runs the command. It always returns a Process; one that could not be started
// is done, and its Result says why.
func Start(spec Spec) *Process {
	p := newProcess(&spec)
	p.result.StartedAt = time.Now()
	l := launch{spec: &spec}
	defer l.close()
	if err := p.prepare(&l); err != nil {
		p.fail(&spec, err)
		return p
	}
	p.result.StartedAt = time.Now()
	if err := p.preflight(&l); err != nil {
		p.fail(&spec, err)
		return p
	}
	c, err := startChild(&l)
	if err != nil {
		p.fail(&spec, err)
		return p
	}
	p.child = c
	p.result.PID = c.pid
	p.restrict(&l)
	p.limit(spec.ExecutionTimeout)
	p.watch()
	return p
}

func newProcess(spec *Spec) *Process {
	p := &Process{
		settings: spec.settings(),
		logger:   logger{spec.Logger, spec.JobName},
		log:      spec.Log,
		ending:   make(chan struct{}),
		killed:   make(chan struct{}),
		done:     make(chan struct{}),

		beforeSignal: spec.BeforeSignal,
		awaitsWrites: spec.AwaitWrites,
		remote:       spec.Remote,
	}
	if p.ownsLog = p.log == nil; p.ownsLog {
		p.log = NewLog()
	}
	if p.remote != nil {
		p.following, p.stopFollowing = context.WithCancel(context.Background())
	}
	return p
}

// limit ends the run when it has taken as long as timeout; 0: no limit.
func (p *Process) limit(timeout time.Duration) {
	if timeout <= 0 {
		return
	}
	p.mu.Lock() // the run may be over before the timer is set
	defer p.mu.Unlock()
	p.limitTimer = time.AfterFunc(timeout-time.Since(p.result.StartedAt), p.timeout)
}

// fail ends a run that was not started.
func (p *Process) fail(spec *Spec, err error) {
	for tag, s := range p.streams {
		if s != nil {
			s.file.Close()
			p.streams[tag] = nil
		}
	}
	p.returnBorrowed()
	p.result.FinishedAt = time.Now()
	p.result.ExitCode, p.result.StartError = explain(spec, err)
	if p.result.TimedOut {
		p.result.ExitCode = ExitTimeout
	}
	p.result.Stdout.Captured = spec.CaptureStdout
	p.result.Stderr.Captured = spec.CaptureStderr
	p.exited, p.over = true, true
	p.publish()
}

// publish announces that the Result is complete.
func (p *Process) publish() {
	if p.ownsLog {
		p.log.End()
	}
	close(p.done)
}

// PID returns the process id while the process exists, otherwise 0.
func (p *Process) PID() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.exited || p.onlyRemote {
		return 0
	}
	return p.child.pid
}

// GivenPID returns the PID that the process was given, also when it is gone; 0 if it was not
// started.
func (p *Process) GivenPID() int { return p.Identity().PID }

// Identity describes the process, also when it is gone; the zero value if it was not
// started.
func (p *Process) Identity() Identity {
	if p.child == nil { // never changes after Start
		return Identity{}
	}
	return p.child.identity(p.streams)
}

// Done is closed when the run has ended and its Result is complete.
func (p *Process) Done() <-chan struct{} { return p.done }

// Result waits for the end of the run.
func (p *Process) Result() Result {
	<-p.done
	return p.result
}

// Log returns the live log of the run, which may be kept longer than the Process.
func (p *Process) Log() *Log { return p.log }

// watch reads the streams and waits for the end of the run.
func (p *Process) watch() {
	for _, s := range p.streams {
		if s != nil {
			go s.pump() // ends with the input
		}
	}
	awaitRemote := p.followRemote()
	go func() { // ends by closing done
		e, ok := p.child.wait()
		if !ok {
			return // detached
		}
		e = awaitRemote(e)
		p.mu.Lock()
		p.exited = true
		if p.limitTimer != nil {
			p.limitTimer.Stop()
		}
		p.mu.Unlock()
		p.awaitAll()
		p.finish(e, p.drain())
	}()
}

// finish completes the Result and publishes it. The notes come from drain.
func (p *Process) finish(e exit, notes []string) {
	p.mu.Lock()
	if p.detached {
		p.mu.Unlock()
		return
	}
	p.exited, p.over = true, true
	if p.killTimer != nil {
		p.killTimer.Stop()
	}
	r := &p.result
	r.TimedOut, r.Cancelled = p.timedOut, p.cancelled
	p.mu.Unlock()
	p.child.release()
	p.returnBorrowed()
	r.OutOfMemory, r.BelowMemoryLimit = p.cgroup.Close()

	r.FinishedAt, r.ExitCode = e.at, e.code
	if r.TimedOut {
		r.ExitCode = ExitTimeout
	}
	wasCut := len(notes) > 0 // a process that was never found may hold a stream open
	r.AllEnded = p.awaited && !p.hasSurvivors && !wasCut && p.child.reachedAll()
	if p.remote != nil {
		p.applyRemoteEnd()
	}
	r.UserCPU, r.SystemCPU, r.MaxRSS = e.user, e.system, e.maxRSS
	for tag, to := range [...]*Stream{&r.Stdout, &r.Stderr} {
		if s := p.streams[tag]; s != nil {
			var more []string
			*to, more = s.result()
			notes = append(notes, more...)
		}
	}
	if p.Unkillable() {
		notes = append(notes, unkillableNote)
	} else if p.hasSurvivors {
		notes = append(notes, survivorNote)
	}
	r.Notes = append(r.Notes, notes...)
	p.publish()
}

// logger is an hclog.Logger that may be nil.
type logger struct {
	hclog.Logger
	job string
}

func (l logger) warn(text string, args ...any) {
	if l.Logger != nil {
		l.Warn(text, append([]any{"job", l.job}, args...)...)
	}
}
