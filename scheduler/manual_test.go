package scheduler

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// startJob starts a job without watching its process. A job that does not start is no
// error: the tests look for that in the history.
func startJob(ctx context.Context, d *Dispatcher, name string) error {
	_, err := d.StartJob(ctx, name, StartOptions{})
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
		h.begin(false, nil, testJob(t, "j", "0 * * * *", concurrency(jobspec.Forbid)))
		id, err := h.Dispatcher.StartJob(t.Context(), "j", StartOptions{Watch: time.Second})
		if err != nil || len(id) != 32 {
			t.Fatalf("run %q: %v", id, err)
		}
		id, err = h.Dispatcher.StartJob(t.Context(), "j", StartOptions{Watch: time.Second})
		var refusal *NotStartedError
		require.ErrorAs(t, err, &refusal, "the second start should be refused")
		assert.Equal(t, RunningText, refusal.Reason, "reason for the refusal")
		assert.Empty(t, id, "run ID of the refused start")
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

// The cluster would count the firing as run, and no node would run it.
func TestStartWithWrongParametersClaimsNothing(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		c := newFakeCoordinator(following())
		h.begin(true, c, testJob(t, "boot", "@reboot", leader), testJob(t, "j", "1 0 * * *", leader))
		due := time.Now().Add(time.Minute)
		wait(62 * time.Second)
		typo := StartOptions{Parameters: map[string]string{"TYPO": "1"}}
		if _, err := h.Dispatcher.StartJob(t.Context(), "boot", typo); !errors.As(err, new(*jobspec.ParameterError)) {
			t.Errorf("StartJob: %v", err)
		}
		if _, err := h.StartFiring(t.Context(), "j", due, false, typo); !errors.As(err, new(*jobspec.ParameterError)) {
			t.Errorf("StartFiring: %v", err)
		}
		c.set(leading())
		wait(time.Second)
		equal(t, "boot runs", h.runner.of("boot"), []string{"00:01:02"})
	})
}

func TestRefusedSecretIsNotRepeated(t *testing.T) {
	pattern, err := jobspec.WholeMatch("[a-z]+")
	must(t, err)
	for _, p := range []jobspec.Parameter{{Name: "DB_PASSWORD", Pattern: pattern}, {Name: "API_TOKEN", Values: []string{"a"}}} {
		err := p.Check("Hunter2")
		require.Error(t, err, "%s should refuse the value", p.Name)
		assert.NotContains(t, err.Error(), "Hunter2", "error of %s", p.Name)
	}
}

// Two of five nodes are left, so the start does without the state that shows the run.
func TestForbidRefusesAStartBesideAPeerWithoutAMajority(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.lasts("j", 10*time.Minute)
		c.begin(testJob(t, "j", atOne, leader, concurrency(jobspec.Forbid)))
		wait(61 * time.Minute)
		for h, peer := range map[*harness]string{c.a: "b", c.b: "a"} {
			h.co.set(election.NewView(election.State{Backend: "gossip", NodeName: h.node(), ElectLeader: true, ConfiguredSize: 5,
				Peers: []election.Peer{{Host: peer, NodeName: peer, InstanceID: "i" + peer, Status: election.StatusAgreed}}}))
		}
		wait(time.Second)
		if _, err := c.b.Dispatcher.StartJob(t.Context(), "j", StartOptions{}); err == nil || !strings.Contains(err.Error(), "still running on a") {
			t.Errorf("beside the run: %v", err)
		}
		wait(10 * time.Minute)
		_, err := c.b.Dispatcher.StartJob(t.Context(), "j", StartOptions{})
		must(t, err)
	})
}

// All nodes reconnect after a change of the members.
func TestForbidWaitsOutAGapInTheMajority(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.lasts("j", 10*time.Minute)
		c.begin(testJob(t, "j", atOne, leader, concurrency(jobspec.Forbid)))
		wait(61 * time.Minute)
		c.cut(c.b)
		wait(time.Millisecond)
		time.AfterFunc(5*time.Second, func() { c.cut() })
		if _, err := c.b.Dispatcher.StartJob(t.Context(), "j", StartOptions{}); err == nil || !strings.Contains(err.Error(), "still running on a") {
			t.Errorf("in a gap: %v", err)
		}
		c.cut(c.b)
		wait(time.Millisecond)
		asked := time.Now()
		if _, err := c.b.Dispatcher.StartJob(t.Context(), "j", StartOptions{}); err != nil || time.Since(asked) > 11*time.Second {
			t.Errorf("in a partition, after %v: %v", time.Since(asked), err)
		}
	})
}

func TestForbidWaitsForTheMajorityAfterTheAgentHasStarted(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.lasts("j", 10*time.Minute)
		c.cut(c.b)
		c.begin(testJob(t, "j", atOne, leader, concurrency(jobspec.Forbid)))
		_, err := c.a.Dispatcher.StartJob(t.Context(), "j", StartOptions{})
		must(t, err)
		c.b.begin(true, c.b.co, c.jobs...)
		time.AfterFunc(time.Second, func() { c.cut() })
		if _, err := c.b.Dispatcher.StartJob(t.Context(), "j", StartOptions{}); err == nil || !strings.Contains(err.Error(), "still running on a") {
			t.Errorf("just after the start: %v", err)
		}
	})
}
