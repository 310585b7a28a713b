package agent

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/testutil"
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
	if err != nil || first.State != api.StartStarted || len(first.RunID) != 32 || first.Reason != "" {
		t.Fatalf("%+v: %v", first, err)
	}
	second, err := a.client.StartRun(ctx, "held")
	if err != nil || second.State != api.StartFailed || second.RunID != "" || !strings.Contains(second.Reason, "concurrencyPolicy is Forbid") {
		t.Errorf("%+v: %v", second, err)
	}
	why, err := a.client.Why(ctx, "held", time.Time{})
	if err != nil || len(why.Missed) != 1 || why.Missed[0].Code != "running" {
		t.Errorf("the attempt is not recorded: %+v: %v", why, err)
	}
	if why.Now == nil || why.Now.Action != "skip" || why.Now.Code != "running" {
		t.Errorf("a firing due now: %+v", why.Now)
	}
	missing, err := a.client.StartRun(ctx, "missing")
	if err != nil || missing.State != api.StartFailed || missing.RunID == "" || !strings.Contains(missing.Reason, "/no/such/program") {
		t.Errorf("%+v: %v", missing, err)
	}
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
		if runs, err := a.client.Runs(ctx, name); err != nil || runs.Name != name || len(runs.Runs) != 1 {
			t.Errorf("runs of %q: %+v, %v", name, runs, err)
		}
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
		if c.refusal == "" && start.State != api.StartStarted || c.refusal != "" && (api.StatusOf(err) != 400 || !strings.Contains(err.Error(), c.refusal)) {
			t.Errorf("%d and %d bytes: %+v, %.200v", len(c.a), len(c.b), start, err)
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
			if answer.Body.Close(); answer.StatusCode != http.StatusBadRequest {
				t.Errorf("%s %s: %s", method, path, answer.Status)
			}
		}
	}
	if chain, err := a.client.Chain(t.Context(), "d.ask", time.Time{}.Add(time.Millisecond)); err != nil || chain.Firing.Year() != 1 || chain.Firing.IsZero() {
		t.Errorf("asked for a round just after the zero time: %+v, %v", chain, err)
	}
}

func TestScriptWithAMissingProgramHasStarted(t *testing.T) {
	t.Parallel()
	a := startAgent(t, `jobs: [{name: script, command: "echo done; /no/such/program", schedule: manual}]`, "")
	if start, err := a.client.StartRun(t.Context(), "script"); err != nil || start.State != api.StartStarted {
		t.Errorf("%+v: %v", start, err)
	}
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
		if _, err := a.client.StartFiring(t.Context(), "daily", at, false); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v", at, err)
		}
	}
}

func TestStatusOfAStepHasItsNextRound(t *testing.T) {
	t.Parallel()
	a := startAgent(t, `jobs: [{name: dump, command: "true", schedule: "@yearly"}, {name: step, command: "true", after: dump}]`, "")
	if list, err := a.client.Status(t.Context()); err != nil || len(list) != 2 || list[1].ScheduledIn == nil || *list[1].ScheduledIn != *list[0].ScheduledIn {
		t.Errorf("%+v: %v", list, err)
	}
}
