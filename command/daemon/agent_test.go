//go:build unix

package daemon

import (
	"context"
	"errors"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/agent"
)

// fakeAgent is an agent whose reloads and stop end when the test says so.
type fakeAgent struct {
	reloading, cancelled chan struct{}
	reload               chan struct{}
	stopping             chan struct{}
	stop                 chan error
}

func newFakeAgent() *fakeAgent {
	return &fakeAgent{
		reloading: make(chan struct{}), cancelled: make(chan struct{}), reload: make(chan struct{}),
		stopping: make(chan struct{}), stop: make(chan error),
	}
}

func (p *fakeAgent) Reload(context.Context) error {
	p.reloading <- struct{}{}
	<-p.reload
	return errors.New("ignored: it is logged by the agent")
}

func (p *fakeAgent) Stop(context.Context) error {
	p.stopping <- struct{}{}
	return <-p.stop
}

func (p *fakeAgent) Leave(context.Context) error   { return errors.ErrUnsupported }
func (p *fakeAgent) Upgrade(context.Context) error { return errors.ErrUnsupported }

func (p *fakeAgent) CancelRunning() { p.cancelled <- struct{}{} }

// supervised starts supervise and returns where its result arrives.
func supervised(p *fakeAgent, signals <-chan os.Signal) <-chan error {
	ended := make(chan error)
	go func() { ended <- supervise(p, signals, nil, func() {}) }()
	return ended
}

func TestSupervise(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broken := errors.New("broken")
		p, signals := newFakeAgent(), make(chan os.Signal)
		ended := supervised(p, signals)
		signals <- syscall.SIGHUP
		<-p.reloading
		// Signals during a reload cause one more reload, and a stop does not wait for it.
		for range 5 {
			signals <- syscall.SIGHUP
		}
		signals <- syscall.SIGTERM
		<-p.stopping
		signals <- syscall.SIGHUP
		p.reload <- struct{}{}
		<-p.reloading
		p.reload <- struct{}{}
		<-time.After(sameSignal)
		signals <- syscall.SIGINT
		<-p.cancelled
		p.stop <- broken
		if err := <-ended; !errors.Is(err, broken) {
			t.Errorf("got %v", err)
		}
	})
}

// Signals to stop within a moment count as one, however many supervisors send them.
func TestSuperviseCountsTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, signals := newFakeAgent(), make(chan os.Signal)
		ended := supervised(p, signals)
		shower := func() {
			for range 10 {
				signals <- syscall.SIGTERM
				signals <- syscall.SIGINT
				<-time.After((sameSignal - 1) / 10)
			}
		}
		shower()
		<-p.stopping
		select {
		case <-p.cancelled:
			t.Error("jobs are cancelled at the first signal")
		case <-time.After(time.Hour):
		}
		go shower()
		<-p.cancelled
		<-time.After(time.Hour)
		p.stop <- nil
		if err := <-ended; err != nil {
			t.Errorf("got %v", err)
		}
	})
}

func TestSuperviseLeavesAReloadThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, signals := newFakeAgent(), make(chan os.Signal)
		ended := supervised(p, signals)
		signals <- syscall.SIGHUP
		<-p.reloading
		signals <- syscall.SIGTERM
		<-p.stopping
		p.stop <- agent.ErrStopHangs
		if err := <-ended; !errors.Is(err, agent.ErrStopHangs) {
			t.Errorf("got %v", err)
		}
		p.reload <- struct{}{}
	})
}

func TestSuperviseAbandons(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, signals := newFakeAgent(), make(chan os.Signal)
		ended := supervised(p, signals)
		signals <- syscall.SIGTERM
		<-p.stopping
		<-time.After(sameSignal)
		signals <- syscall.SIGTERM
		<-p.cancelled
		<-time.After(sameSignal)
		signals <- syscall.SIGTERM
		if err := <-ended; !errors.Is(err, errAbandoned) {
			t.Errorf("got %v", err)
		}
		p.stop <- nil // lets the goroutine that stops end
	})
}
