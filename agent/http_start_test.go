package agent

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const startJobs = `
jobs:
  - {name: held, schedule: "@yearly", command: exec sleep 600, concurrencyPolicy: Forbid}
  - {name: missing, schedule: "@yearly", command: [/no/such/program]}
  - {name: "-", schedule: "@yearly", command: "true"}
  - {name: ".", schedule: "@yearly", command: exec sleep 600}
  - {name: "..", schedule: "@yearly", command: exec sleep 600}
`

func TestStartSaysWhatCameOfIt(t *testing.T) {
	a := startAgent(t, startJobs, "")
	ctx := t.Context()
	first, err := a.client.StartRun(ctx, "held")
	require.NoError(t, err)
	require.Equal(t, api.StartStarted, first.State, "state of the first start; reason: %s", first.Reason)
	require.Len(t, first.RunID, 32, "run ID of the first start")
	require.Empty(t, first.Reason, "reason of the first start")

	second, err := a.client.StartRun(ctx, "held")
	require.NoError(t, err)
	assert.Equal(t, api.StartFailed, second.State, "state of the second start")
	assert.Empty(t, second.RunID, "run ID of the second start")
	assert.Contains(t, second.Reason, "its runs may not overlap", "reason of the second start")

	why, err := a.client.Why(ctx, "held", time.Time{})
	require.NoError(t, err)
	require.Len(t, why.Missed, 1, "records of the refused start")
	assert.Equal(t, "running", why.Missed[0].Code, "code of the refused start")
	require.NotNil(t, why.Now, "decision about a firing that is due now")
	assert.Equal(t, "skip", why.Now.Action, "action for a firing that is due now")
	assert.Equal(t, "running", why.Now.Code, "code for a firing that is due now")

	missing, err := a.client.StartRun(ctx, "missing")
	require.NoError(t, err)
	assert.Equal(t, api.StartFailed, missing.State, "state with a missing program")
	assert.NotEmpty(t, missing.RunID, "run ID with a missing program")
	assert.Contains(t, missing.Reason, "/no/such/program", "reason with a missing program")

	if err := a.client.Start(ctx, "held"); err != nil {
		t.Errorf("clients that do not ask for JSON get status 200 in any case: %v", err)
	}
	if err := a.client.Cancel(ctx, "held"); err != nil {
		t.Error(err)
	}
}

func TestJobsNamedByDots(t *testing.T) {
	t.Parallel()
	a := startAgent(t, startJobs, "")
	ctx := t.Context()
	for _, name := range []string{".", "..", "-"} {
		job, err := a.client.Job(ctx, name)
		if err != nil || job.Name != name {
			t.Errorf("job %q: %q, %v", name, job.Name, err)
		}
		if next, err := a.client.Next(ctx, name, 1, time.Time{}); err != nil || next.Name != name {
			t.Errorf("next of %q: %q, %v", name, next.Name, err)
		}
		if why, err := a.client.Why(ctx, name, time.Now()); err != nil || why.Name != name {
			t.Errorf("why of %q: %q, %v", name, why.Name, err)
		}
		if _, err := a.client.Pause(ctx, name, api.PauseRequest{}); err != nil {
			t.Errorf("pause %q: %v", name, err)
		}
		if err := a.client.Resume(ctx, name); err != nil {
			t.Errorf("resume %q: %v", name, err)
		}
		if start, err := a.client.StartRun(ctx, name); err != nil || start.State != api.StartStarted {
			t.Errorf("start %q: %+v, %v", name, start, err)
		}
		if _, err := a.client.LogsSoFar(ctx, name, func(api.LogLine) error { return nil }); err != nil {
			t.Errorf("logs of %q: %v", name, err)
		}
		if name == "-" {
			continue // it has ended
		}
		if err := a.client.Cancel(ctx, name); err != nil {
			t.Errorf("cancel %q: %v", name, err)
		}
		runs, err := a.client.Runs(ctx, name)
		require.NoError(t, err, "listing the runs of %q", name)
		assert.Equal(t, name, runs.Name, "name in the list of runs")
		assert.Len(t, runs.Runs, 1, "runs of %q", name)
	}
}

func TestLogValuesStayOnOneLine(t *testing.T) {
	args := []any{"job", "j", "note", "full disk\nsee \x1b[1mwiki", "n", 3}
	given := slices.Clone(args)
	a := startAgent(t, startJobs, "")
	a.logs.Root.Info("job paused", args...)
	if want := `job paused: job=j note="full disk\nsee \x1b[1mwiki" n=3` + "\n"; !strings.Contains(a.log.String(), want) {
		t.Errorf("no %q in\n%s", want, a.log.String())
	}
	if !slices.Equal(args, given) {
		t.Errorf("changed the arguments of the caller: %q", args)
	}
}

func TestParametersAreLimited(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 70_000)
	a := startAgent(t, `jobs: [{name: j, schedule: "@yearly", command: "true", parameters: [{name: A}, {name: B, default: `+long+`}]}]`, "")
	for _, c := range []struct {
		node, a, b, refusal string
	}{
		{"", long[:64<<10-1], long, ""}, // the default does not count
		{"", long[:64<<10], long, "the parameters have 65537 bytes, and the limit is 65536"},
		{"", long[:40_000], long[:40_000], "the limit is 65536"},
		{"other", strings.Repeat("x", 1e6), "", "the limit is 65536"},
		{"", strings.Repeat("x", 2e6), "", "at most 64 KiB"},
	} {
		start, err := a.client.StartWith(t.Context(), "j", c.node, map[string]string{"A": c.a, "B": c.b})
		sizes := fmt.Sprintf("parameters of %d and %d bytes", len(c.a), len(c.b))
		if c.refusal == "" {
			assert.Equal(t, api.StartStarted, start.State, "state with %s: %+v, %.200v", sizes, start, err)
		} else {
			assert.Equal(t, 400, api.StatusOf(err), "status with %s", sizes)
			assert.ErrorContains(t, err, c.refusal, "error with %s", sizes)
		}
	}
}

// Go's zero time never stands for "none", which would start a job now or decide on another round.
func TestZeroTimeIsRefused(t *testing.T) {
	t.Parallel()
	a := startAgent(t, `dags: [{name: d, schedule: "@yearly", tasks: [{id: ask, type: approval}]}]`+startJobs, "")
	for _, zero := range []string{"0001-01-01T00:00:00Z", "0000-12-31T23:00:00-01:00"} {
		for request, body := range map[string]string{
			"GET /jobs/held/why?at=TIME":                "",
			"GET /jobs/d.ask/chain?at=TIME":             "",
			"POST /jobs/held/firings/TIME/start":        "",
			"POST /jobs/d.ask/decision":                 `{"decision": "approve", "firing": "` + zero + `"}`,
			"POST /dags/d/runs/TIME/tasks/ask/decision": `{"decision": "approve"}`,
		} {
			method, path, _ := strings.Cut(strings.Replace(request, "TIME", zero, 1), " ")
			r, err := http.NewRequestWithContext(t.Context(), method, "http://localhost"+path, strings.NewReader(body))
			if err != nil {
				t.Fatal(err)
			}
			r.Close = true
			answer, err := a.transport().RoundTrip(r)
			if err != nil {
				t.Fatal(err)
			}
			answer.Body.Close()
			assert.Equal(t, http.StatusBadRequest, answer.StatusCode, "status of %s %s", method, path)
		}
	}
	chain, err := a.client.Chain(t.Context(), "d.ask", time.Time{}.Add(time.Millisecond))
	require.NoError(t, err, "asking for a round just after the zero time")
	assert.Equal(t, 1, chain.Firing.Year(), "year of the round")
	assert.False(t, chain.Firing.IsZero(), "the round should not be at the zero time")
}

func TestScriptWithAMissingProgramHasStarted(t *testing.T) {
	t.Parallel()
	a := startAgent(t, `jobs: [{name: script, command: "echo done; /no/such/program", schedule: manual}]`, "")
	start, err := a.client.StartRun(t.Context(), "script")
	require.NoError(t, err)
	assert.Equal(t, api.StartStarted, start.State, "state of the start; reason: %s", start.Reason)
}

// The state of the new chain can't tell what its jobs did before.
func TestBackfillDoesNotClaimThatAnUnknownFiringHasRun(t *testing.T) {
	t.Parallel()
	const daily = `jobs: [{name: daily, command: "true", schedule: "0 3 * * *"}`
	a, day := startAgent(t, daily+"]", ""), time.Date(2026, 1, 1, 3, 0, 0, 0, time.UTC)
	if _, err := a.client.StartFiring(t.Context(), "daily", day, false); err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "it has run", func() bool { return len(a.runs("daily")) == 1 })
	a.write("jobs.yaml", daily+`, {name: a, command: "true", schedule: "0 3 * * *"}, {name: z, command: "true", after: [a, daily]}]`)
	if err := a.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	for at, want := range map[time.Time]string{day: "has run", day.AddDate(0, 0, 1): "it is not known whether"} {
		_, err := a.client.StartFiring(t.Context(), "daily", at, false)
		assert.ErrorContains(t, err, want, "starting the firing at %v", at)
	}
}

func TestStatusOfAStepHasItsNextRound(t *testing.T) {
	t.Parallel()
	a := startAgent(t, `jobs: [{name: dump, command: "true", schedule: "@yearly"}, {name: step, command: "true", after: dump}]`, "")
	list, err := a.client.Status(t.Context())
	require.NoError(t, err)
	require.Len(t, list, 2, "jobs")
	dump, step := list[0], list[1]
	require.NotNil(t, step.ScheduledIn, "seconds until the step's next round")
	assert.Equal(t, *dump.ScheduledIn, *step.ScheduledIn, "seconds until the step's next round")
}
