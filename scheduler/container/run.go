package container

import (
	"cmp"
	"context"
	"errors"
	"os"
	"sync"
	"time"

	"github.com/yacron2/yacron2/scheduler/run"
)

const (
	// The pauses between the questions about work that is ending.
	pollMin = 20 * time.Millisecond
	pollMax = time.Second
	// pollOrphan is the longest pause for work that has lost its helper. A question may start a shell in the container.
	pollOrphan = 10 * time.Second

	// requestLimit is how long one round of questions may take before the agent begins a new one.
	requestLimit = 30 * time.Second
)

var errSurvivors = errors.New("its processes in the container have survived SIGKILL")

// Run is the agent's view of one run in a container. It implements run.Remote. Its methods are safe for concurrent use.
type Run struct {
	file      stateFile
	startedAt time.Time
	givenUp   context.Context
	giveUp    context.CancelFunc

	mu      sync.Mutex
	trouble error     // why the last round of questions has failed, or errNoAnswer while the first one is pending
	since   time.Time // when trouble began
}

func newRun(file stateFile, startedAt time.Time) *Run {
	r := &Run{file: file, startedAt: startedAt}
	r.givenUp, r.giveUp = context.WithCancel(context.Background())
	return r
}

// StartedAt implements run.Remote.
func (r *Run) StartedAt() time.Time { return r.startedAt }

// Unconfirmed returns why the agent has been unable for some time to tell whether the work is over, or nil. r may be nil.
func (r *Run) Unconfirmed(atLeast time.Duration) error {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.since) < atLeast {
		return nil
	}
	return r.trouble
}

// GiveUp makes Await return without a confirmation.
func (r *Run) GiveUp() { r.giveUp() }

// Await implements run.Remote. It does not contact the engine as long as the helper works and the run is not being ended.
func (r *Run) Await(ctx context.Context, p run.Progress) run.RemoteEnd {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(r.givenUp, cancel)()
	defer r.setTrouble(nil)

	f := follower{work: work{file: r.file}, pending: p}
	f.awaitProgress(ctx, nil)
	for pause := pollMin; ctx.Err() == nil; pause = min(2*pause, f.longestPause()) {
		r.expectAnswer()
		isOver, err := f.check(ctx)
		if isOver {
			return f.end()
		}
		r.setTrouble(orNoAnswer(err))
		if f.awaitProgress(ctx, time.After(pause)) {
			pause = pollMin
		}
	}
	if r.givenUp.Err() != nil {
		_ = r.file.add(state{GivenUp: true}) // Work without a result is killed even without this line.
	}
	return run.RemoteEnd{Code: run.ExitUnknown, Notes: []string{"a user gave the run up before the container engine had confirmed its end"}}
}

func (r *Run) expectAnswer() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.trouble == nil {
		r.trouble, r.since = errNoAnswer, time.Now()
	}
}

func (r *Run) setTrouble(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.trouble = err
}

// follower holds the progress of one call of Await.
type follower struct {
	work
	pending    run.Progress // A channel is set to nil when its event has happened.
	terminated time.Time    // when SIGTERM was delivered, or zero
	sessions   []string     // see work.search
}

func (f *follower) helperHasExited() bool { return f.pending.Exited == nil }
func (f *follower) isEnding() bool        { return f.pending.Ending == nil }

// mustKill reports whether SIGKILL is due. The delay begins with the delivery of SIGTERM, so a slow engine does not shorten it.
func (f *follower) mustKill() bool {
	delayIsOver := !f.terminated.IsZero() && time.Since(f.terminated) >= f.pending.KillTimeout
	return f.isEnding() && (f.pending.KillTimeout <= 0 || delayIsOver)
}

func (f *follower) longestPause() time.Duration {
	if f.isEnding() {
		return pollMax
	}
	return pollOrphan
}

// awaitProgress waits for the next event of the run, or for timeout, and reports whether an event has happened.
func (f *follower) awaitProgress(ctx context.Context, timeout <-chan time.Time) bool {
	select {
	case <-f.pending.Exited:
		f.pending.Exited = nil
	case <-f.pending.Ending:
		f.pending.Ending = nil
	case <-timeout:
		return false
	case <-ctx.Done():
		return false
	}
	return true
}

// check asks the engine about the work, sends any signal that is due, and reports whether the run is over.
func (f *follower) check(ctx context.Context) (isOver bool, err error) {
	if err := f.refresh(); err != nil {
		return false, err
	}
	hasEndedByItself := f.Result != nil && !f.Signalled
	if !f.Begun || hasEndedByItself {
		return f.helperHasExited(), nil
	}

	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	if f.engine, err = connect(ctx, f.Host); err != nil {
		return false, err
	}
	defer f.engine.Close()
	helperWillTell := f.Exec != nil && f.Signalled && !f.helperHasExited()
	if f.Result == nil && !helperWillTell {
		if err := f.fetchResult(ctx); err != nil {
			return false, err
		}
	}
	remains := f.Result == nil
	mayHaveLeftOthers := f.Signalled && f.Exec != nil // The first process usually exits before the others.
	if f.isEnding() && remains || mayHaveLeftOthers {
		if remains, err = f.stop(ctx); err != nil {
			return false, err
		}
	}
	return !remains && f.Result != nil && f.helperHasExited(), nil
}

// refresh reads what the helper has added to the state. It keeps what a full disk has prevented the agent from storing.
func (f *follower) refresh() error {
	s, err := f.file.read()
	if os.IsNotExist(err) && f.helperHasExited() {
		return nil
	}
	if err != nil {
		return err
	}
	s.Signalled, s.Result = s.Signalled || f.Signalled, cmp.Or(s.Result, f.Result)
	f.state = s
	return nil
}

// fetchResult sets Result if the first process of the work has ended.
func (f *follower) fetchResult(ctx context.Context) error {
	r, err := f.observe(ctx, false)
	if err != nil || r == nil {
		return err
	}
	if r.NeverBegan {
		if !f.helperHasExited() {
			return nil
		}
		if err := f.removeContainer(ctx); err != nil { // The engine may still have the request to start the container.
			return err
		}
	}
	f.Result = r
	_ = f.file.add(state{Result: r}) // The next agent would ask the engine again.
	return nil
}

// stop sends the signal that is due, and reports whether any process of the work remains.
func (f *follower) stop(ctx context.Context) (remains bool, err error) {
	sig := noSignal
	if f.mustKill() {
		sig = sigKill
	} else if f.isEnding() && f.terminated.IsZero() {
		sig = sigTerm
	}
	if !f.Signalled {
		f.Signalled = true
		_ = f.file.add(state{Signalled: true}) // A full disk must not prevent the signal.
	}
	remains = true
	if f.Exec != nil {
		var found processes
		if found, err = f.signalExec(ctx, sig, f.sessions); err == nil {
			remains, f.sessions = len(found.pids) > 0, found.sessions
		}
	} else if sig != noSignal {
		err = f.signalContainer(ctx, sig)
	}
	switch {
	case err != nil:
	case sig == sigTerm:
		f.terminated = time.Now()
	case sig == sigKill && remains: // The next round usually finds that they have gone.
		err = errSurvivors
	}
	return remains, err
}

// end describes a run that is over.
func (f *follower) end() run.RemoteEnd {
	r := f.Result
	if r == nil || r.NeverBegan {
		return f.endWithoutStart()
	}
	end := run.RemoteEnd{Code: r.Code, At: r.At, Cause: r.Cause, OutOfMemory: r.OutOfMemory, Confirmed: true, ByItself: !f.Signalled}
	if !r.WholeOutput && !f.Signalled {
		end.Notes = []string{"the output may be incomplete, because the connection to the container engine was lost"}
	}
	return end
}

func (f *follower) endWithoutStart() run.RemoteEnd {
	end := run.RemoteEnd{Code: run.ExitNotFound, StartError: f.Refusal, Confirmed: true}
	switch {
	case f.Refusal != "":
	case f.isEnding():
		end.StartError = "the run was ended while it was " + cmp.Or(f.Waiting, "waiting for the container engine")
	default: // A power failure may have cut off the state file.
		end.Code = run.ExitUnknown
	}
	return end
}
