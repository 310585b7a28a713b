package agent

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestPauseAndResume(t *testing.T) {
	t.Parallel()
	a := startAgent(t, `
jobs:
  - name: ticking
    command: "true"
    schedule: "* * * * * * *"
`, "  tokens:\n    - {name: alice, scope: operate, value: secret}\n")
	ctx := t.Context()
	testutil.Await(t, "the job runs every second", func() bool {
		runs, err := a.client.Runs(ctx, "ticking")
		return err == nil && runs.Stats.Success > 0
	})
	pause, err := a.client.Pause(ctx, "ticking", api.PauseRequest{Note: "the disk is full"})
	if err != nil {
		t.Fatal(err)
	}
	assert.Equal(t, api.NullString("alice"), pause.By, "who paused the job")
	assert.Equal(t, api.NullString("the disk is full"), pause.Note, "note")
	assert.Equal(t, time.Hour, pause.Until.Sub(pause.Since.Time), "default length of a pause")
	assert.LessOrEqual(t, time.Since(pause.Since.Time), time.Minute, "age of the pause")
	job, err := a.client.Job(ctx, "ticking")
	require.NoError(t, err)
	assert.Equal(t, &pause, job.Paused, "pause that the job shows")
	testutil.Await(t, "firings are skipped with that reason", func() bool {
		why, err := a.client.Why(ctx, "ticking", time.Time{})
		require.NoError(t, err)
		require.NotNil(t, why.Now, "decision about a firing that is due now")
		require.Equal(t, "skip", why.Now.Action, "action")
		require.Equal(t, "paused", why.Now.Code, "code")
		require.Contains(t, why.Now.Reason, "the disk is full", "reason")
		last := why.Decisions[len(why.Decisions)-1]
		return last.Outcome == "skipped" && last.Code == "paused"
	})
	if err := a.client.Start(ctx, "ticking"); err != nil {
		t.Errorf("a manual start while paused: %v", err)
	}
	longer, err := a.client.Pause(ctx, "ticking", api.PauseRequest{Seconds: new(30 * 86400.0), By: "bob"})
	require.NoError(t, err)
	assert.Equal(t, api.NullString("bob"), longer.By, "who paused the job again")
	assert.Empty(t, longer.Note, "note of the second pause")
	assert.Equal(t, 30*24*time.Hour, longer.Until.Sub(longer.Since.Time), "length of the second pause")
	if err := a.client.Resume(ctx, "ticking"); err != nil {
		t.Fatal(err)
	}
	if job, err := a.client.Job(ctx, "ticking"); err != nil || job.Paused != nil {
		t.Errorf("after the resume the job shows %+v, %v", job.Paused, err)
	}
	if err := a.client.Resume(ctx, "ticking"); api.StatusOf(err) != 409 || !strings.Contains(err.Error(), "job 'ticking' is not paused") {
		t.Errorf("a second resume: %v", err)
	}
	for _, err := range []error{a.client.Resume(ctx, "nobody"), func() error { _, err := a.client.Pause(ctx, "nobody", api.PauseRequest{}); return err }()} {
		if api.StatusOf(err) != 404 {
			t.Errorf("an unknown job: %v", err)
		}
	}
}

func TestPauseRefusesHugeBodies(t *testing.T) {
	a := startAgent(t, someJobs, "")
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://agent/jobs/long/pause", io.LimitReader(zeros{}, 100<<20))
	if err != nil {
		t.Fatal(err)
	}
	resp, err := a.transport().RoundTrip(req)
	if err != nil {
		return // the agent hung up in the middle, which is fine as well
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode != http.StatusBadRequest {
		t.Errorf("got %d", resp.StatusCode)
	}
}

// zeros is an endless body.
type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = ' '
	}
	return len(p), nil
}
