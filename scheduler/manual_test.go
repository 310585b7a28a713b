package scheduler

import (
	"context"
	"errors"
	"syscall"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// startJob starts a job without watching its process. A job that does not start is no
// error: the tests look for that in the history.
func startJob(ctx context.Context, d *Dispatcher, name string) error {
	_, err := d.StartJob(ctx, name, 0)
	if _, ok := errors.AsType[*NotStartedError](err); ok {
		return nil
	}
	return err
}

func (h *harness) StartJob(ctx context.Context, name string) error {
	return startJob(ctx, h.Dispatcher, name)
}

func (h *harness) CancelJob(ctx context.Context, name string) error {
	return h.Dispatcher.CancelJob(ctx, name, "web UI")
}

func TestManualStartHeldByForbid(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Hour} }
		h.begin(false, nil, testJob(t, "j", "0 * * * *", concurrency(Forbid)))
		id, err := h.Dispatcher.StartJob(t.Context(), "j", time.Second)
		if err != nil || len(id) != 32 {
			t.Fatalf("run %q: %v", id, err)
		}
		id, err = h.Dispatcher.StartJob(t.Context(), "j", time.Second)
		if not, ok := errors.AsType[*NotStartedError](err); !ok || not.Reason != RunningText || id != "" {
			t.Errorf("run %q: %v", id, err)
		}
		equal(t, "starts", h.runner.of("j"), []string{"00:00:00"})
		equal(t, "missed", h.history.missedOf("j"), []string{"00:00:01 running"})
		h.mu.Lock()
		defer h.mu.Unlock()
		for _, e := range h.events {
			if e.Kind == FiringMissed {
				t.Error("a manual start counts as a missed firing")
			}
		}
	})
}

// fullDisk keeps pauses in memory, and fails to store them.
type fullDisk struct{ *memory }

func (f fullDisk) SetPause(p history.Pause) error {
	return errors.Join(f.memory.SetPause(p), syscall.ENOSPC)
}

func (f fullDisk) ClearPause(job string) (bool, error) {
	found, _ := f.memory.ClearPause(job)
	return found, syscall.ENOSPC
}

func TestPauseOnAFullDisk(t *testing.T) {
	d, err := NewDispatcher(DispatcherConfig{Runner: newFakeRunner(), History: fullDisk{&memory{}}})
	if err != nil {
		t.Fatal(err)
	}
	d.Apply(Plan{Jobs: []*Job{testJob(t, "j", "* * * * *")}})
	for _, act := range []struct {
		do     func() error
		paused bool
	}{
		{func() error { return d.PauseJob(history.Pause{Job: "j", Since: time.Now()}) }, true},
		{func() error { return d.ResumeJob("j") }, false},
	} {
		err := act.do()
		if _, ok := errors.AsType[*NotStoredError](err); !ok || !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("got %v", err)
		}
		if status, _ := d.Job("j"); (status.Pause != nil) != act.paused {
			t.Errorf("paused: %+v", status.Pause)
		}
	}
}

// Voters grant a process its own claim again, so they don't prevent this second run.
func TestFiringThatWasStartedManuallyDoesNotStartLate(t *testing.T) {
	for name, view := range map[string]func() *election.View{
		"left to a leader that then fails": following,
		"its claim is pending":             func() *election.View { return leading(time.Now()) },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				h.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Minute} }
				c := newFakeCoordinator(view())
				grant := c.answer
				c.answers(func(election.Firing) election.Verdict { return election.Verdict{} })
				h.begin(true, c, testJob(t, "j", "1 0 * * *", policy(election.Leader)))
				due := time.Now().Add(time.Minute)
				wait(62 * time.Second)
				c.answers(grant)
				if _, err := h.StartFiring(t.Context(), "j", due, false, 0); err != nil {
					t.Fatal(err)
				}
				c.set(leading(time.Now()))
				wait(10 * time.Minute)
				equal(t, "starts", h.runner.of("j"), []string{"00:01:02"})
				equal(t, "missed", h.history.missedOf("j"), nil)
			})
		})
	}
}

// The cluster would count the firing as run, and no node would run it.
func TestStartWithWrongParametersClaimsNothing(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		c := newFakeCoordinator(following())
		h.begin(true, c, testJob(t, "boot", "@reboot", policy(election.Leader)), testJob(t, "j", "1 0 * * *", policy(election.Leader)))
		due := time.Now().Add(time.Minute)
		wait(62 * time.Second)
		ctx := WithParameters(t.Context(), map[string]string{"TYPO": "1"})
		if _, err := h.Dispatcher.StartJob(ctx, "boot", 0); !errors.As(err, new(*ParameterError)) {
			t.Errorf("StartJob: %v", err)
		}
		if _, err := h.StartFiring(ctx, "j", due, false, 0); !errors.As(err, new(*ParameterError)) {
			t.Errorf("StartFiring: %v", err)
		}
		equal(t, "claims", c.askedFor("j"), nil)
		c.set(leading(time.Now()))
		wait(time.Second)
		equal(t, "boot runs", h.runner.of("boot"), []string{"00:01:02"})
	})
}
