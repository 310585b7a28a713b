package command

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// someJobs has one job for each state.
func someJobs() []api.Job {
	failed := api.Run{
		Outcome: api.OutcomeFailure, ExitCode: new(3), StartedAt: api.At(noon.Add(-5 * time.Minute)), FinishedAt: api.At(noon.Add(-4 * time.Minute)),
		Duration: new(60.0), FailReason: "failsWhen=nonzeroReturn and retcode=3", Cause: "exited with code 3",
	}
	fine := failed
	fine.Outcome, fine.ExitCode, fine.FailReason, fine.Cause, fine.Duration = api.OutcomeSuccess, new(0), "", "", new(0.0123)
	job := func(name, schedule string) api.Job {
		return api.Job{Name: name, Enabled: true, Schedule: schedule, Command: "echo " + name, UTC: true, Timezone: "UTC", PIDs: []int{}, History: []api.HistoryEntry{}}
	}
	a, b, c, d, e, f := job("backup", "0 3 * * *"), job("clean up", "@reboot"), job("digest", "@hourly"), job("epoch", "0 0 1 1 * 1999"), job("feed", "* * * * *"), job("gone", "@daily")
	a.ScheduledIn, a.LastRun, a.CaptureStdout, a.CaptureStderr = new(3*3600.0), &failed, true, true
	c.Enabled = false
	d.Timezone, d.UTC = "", false
	e.Running, e.PIDs, e.LastRun = true, []int{11, 12}, &fine
	f.Running = true
	return []api.Job{a, b, c, d, e, f}
}

func spreadJobs() []api.Job {
	jobs := someJobs()[:3]
	for i, policy := range []string{"Leader", "PreferLeader", "EveryNode"} {
		jobs[i].ClusterPolicy = policy
	}
	jobs[0].ClusterOwner = new(api.NullString("yacron-b"))
	return jobs
}

func TestJobList(t *testing.T) {
	for name, jobs := range map[string][]api.Job{"alone": someJobs(), "spread": spreadJobs()} {
		address := serve(t, map[string]any{"/jobs": jobs})
		r := run(t, nil, "job", "list", "-address", address)
		r.expect(t, base.ExitOK, []string{"JOB"}, nil)
		golden(t, "job/list-"+name+".txt", r.out)
		r = run(t, nil, "job", "list", "-format=json", "-address", address)
		r.expect(t, base.ExitOK, []string{"["}, nil)
		var back []api.Job
		r.decode(t, &back)
		require.Len(t, back, len(jobs), "%s: jobs", name)
		assert.Equal(t, "backup", back[0].Name, "%s: first job", name)
	}
	empty := serve(t, map[string]any{"/jobs": "[]"})
	run(t, nil, "job", "list", "-address", empty).expect(t, base.ExitOK, []string{"This agent has no jobs.\n"}, nil)
	if r := run(t, nil, "job", "list", "-format=json", "-address", empty); r.out != "[]\n" {
		t.Errorf("no jobs are %q", r.out)
	}
}

func TestJobShow(t *testing.T) {
	answers := map[string]any{"/jobs": someJobs()}
	for _, job := range someJobs() {
		answers["/jobs/"+url.PathEscape(job.Name)] = job
	}
	address := serve(t, answers)
	for _, job := range someJobs() {
		r := run(t, nil, "job", "show", job.Name, "-address", address)
		r.expect(t, base.ExitOK, []string{job.Command}, nil)
		golden(t, "job/show-"+strings.ReplaceAll(job.Name, " ", "-")+".txt", r.out)
	}
	run(t, nil, "job", "show", "-format=json", "-address", address, "--", "feed").expect(t, base.ExitOK, []string{`"name": "feed"`}, nil)
	gated := serve(t, map[string]any{"/jobs/backup": spreadJobs()[0]})
	run(t, nil, "job", "show", "backup", "-address", gated).expect(t, base.ExitOK, []string{"Policy    Leader\n", "Owner     yacron-b\n"}, nil)
	run(t, nil, "job", "show", "bakcup", "-address", address).
		expect(t, base.ExitFailed, nil, []string{`error: the agent has no job "bakcup", did you mean "backup"?`, "hint: yacron2 jobs"})
}

func TestJobHistory(t *testing.T) {
	runs := []api.Run{
		{Outcome: api.OutcomeSuccess, ExitCode: new(0), StartedAt: api.At(noon), FinishedAt: api.At(noon.Add(time.Second)), Duration: new(1.0), Trigger: "schedule", Attempt: 1, Node: "yacron-a", CPUSeconds: new(0.0421), MaxRSSBytes: 3_540_000},
		{Outcome: api.OutcomeFailure, ExitCode: new(-15), StartedAt: api.At(noon), FinishedAt: api.At(noon.Add(time.Hour)), Duration: new(3600.0), FailReason: "killed",
			Trigger: "retry", Attempt: 3, Node: "yacron-a", Notes: []string{"pipes were closed"}},
		{Outcome: api.OutcomeLost, StartedAt: api.At(noon), FinishedAt: api.At(noon.Add(2 * time.Hour)), FailReason: "the agent ended while the job was running", Trigger: "schedule", Attempt: 1, Node: "yacron-a"},
		{Outcome: api.OutcomeCancelled, FinishedAt: api.At(noon.Add(2 * time.Hour)), FailReason: "retry abandoned"},
	}
	answer := api.Runs{
		Name: "a/b", Runs: runs, Stats: api.StatsOf(runs),
		Missed: []api.Missed{{Firing: api.At(noon), At: api.At(noon), Code: "no-quorum", Reason: "1 of 3 nodes agree"}},
	}
	address := serve(t, map[string]any{"/jobs/a%2Fb/runs": answer, "/jobs/new/runs": api.Runs{Name: "new"}, "/jobs": someJobs()})
	r := run(t, nil, "job", "history", "a/b", "-address", address)
	r.expect(t, base.ExitOK, []string{"SCHEDULED"}, nil)
	golden(t, "job/history.txt", r.out)
	r = run(t, nil, "job", "history", "-n=1", "a/b", "-address", address)
	r.expect(t, base.ExitOK, []string{"retry abandoned"}, nil)
	if strings.Contains(r.out, "schedule") {
		t.Errorf("-n=1 lists more:\n%s", r.out)
	}
	run(t, nil, "job", "history", "-format=json", "a/b", "-address", address).expect(t, base.ExitOK, []string{`"name": "a/b"`, `"missed": [`}, nil)
	if r := run(t, nil, "job", "history", "-format=json", "-n=2", "a/b", "-address", address); strings.Count(r.out, `"outcome"`) != 2 {
		t.Errorf("-n=2 prints\n%s", r.out)
	}
	run(t, nil, "job", "history", "new", "-address", address).expect(t, base.ExitOK, []string{"new: no finished runs yet\n"}, nil)
	run(t, nil, "job", "history", "feeed", "-address", address).expect(t, base.ExitFailed, nil, []string{`no job "feeed", did you mean "feed"?`})
	run(t, nil, "job", "history", "-n=0", "a").expect(t, base.ExitMisuse, nil, []string{"-n=0: must be a number above 0"})
}

// With -node, the agent waits only a few seconds for a job to end, so the command watches the run.
func TestCancelWaitsForTheEnd(t *testing.T) {
	for name, c := range map[string]struct {
		runs []string // the run on node b in each answer; the last one repeats
		code int
	}{
		"ends":              {[]string{"1", "1", "1", ""}, base.ExitOK},
		"is followed":       {[]string{"1", "1", "2"}, base.ExitOK},
		"is known too late": {[]string{"", "1", ""}, base.ExitOK},
		"does not end":      {[]string{"1"}, base.ExitFailed},
		"is never known":    {[]string{""}, base.ExitFailed},
	} {
		t.Run(name, func(t *testing.T) {
			var answers atomic.Int64
			server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, r *http.Request) {
				job := api.Job{RunningOn: []api.RunningRun{{ID: "other", Node: "c"}}}
				switch {
				case r.Method == http.MethodPost:
					_ = json.NewEncoder(w).Encode(api.Start{State: api.StartWaiting, Node: "b"})
					return
				case r.URL.Path != "/jobs/slow":
					_, _ = io.WriteString(w, "[]")
					return
				case r.URL.Query().Has("scope"):
					if id := c.runs[min(int(answers.Add(1)), len(c.runs))-1]; id != "" {
						job.RunningOn = append(job.RunningOn, api.RunningRun{ID: id, Node: "b"})
					}
				}
				_ = json.NewEncoder(w).Encode(job)
			}))
			t.Cleanup(server.Close)
			now := func() time.Time { return noon.Add(time.Duration(answers.Load()) * time.Minute / 5) }
			r := runWithClock(now, nil, "cancel", "slow", "-node=b", "-address", server.URL)
			if c.code == base.ExitOK {
				r.expect(t, base.ExitOK, []string{"Cancelled slow on b.\n"}, nil)
				assert.Len(t, c.runs, int(answers.Load()), "answers that the command has read")
			} else {
				r.expect(t, base.ExitFailed, nil, []string{"error: b: the run has not ended yet\nhint: the cancellation continues"})
			}
		})
	}
}

func TestJobCancelFindsTheNodes(t *testing.T) {
	job := api.Job{Name: "long", RunningOn: []api.RunningRun{{Node: "c"}, {Node: "b"}, {Node: "c"}}}
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/jobs/idle":
			_ = json.NewEncoder(w).Encode(api.Job{Name: "idle"})
		case r.Method == http.MethodGet:
			_ = json.NewEncoder(w).Encode(job)
		case r.URL.Query().Has("node"):
			_ = json.NewEncoder(w).Encode(api.Start{State: api.StartStarted, Node: r.URL.Query().Get("node")})
		default:
			http.Error(w, "job 'long' is not running", http.StatusConflict)
		}
	}))
	t.Cleanup(server.Close)
	env := map[string]string{base.EnvAddress: server.URL}
	run(t, env, "job", "cancel", "long").expect(t, base.ExitMisuse, nil, []string{"running on several nodes: b, c"})
	run(t, env, "job", "cancel", "long", "-node=all").expect(t, base.ExitOK, []string{"Cancelled long on b.\nCancelled long on c.\n"}, nil)
	run(t, env, "job", "cancel", "idle", "-node=all").expect(t, base.ExitFailed, nil, []string{"idle is not running on any node"})
}

func TestCancelAsksTheOwnerIfNoRunIsKnown(t *testing.T) {
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/cluster":
			_ = json.NewEncoder(w).Encode(api.Cluster{Enabled: true, NodeName: "a", Leader: "b"})
		case r.Method == http.MethodGet:
			_ = json.NewEncoder(w).Encode(api.Job{ClusterPolicy: "Leader"})
		case r.URL.Query().Get("node") != "b":
			http.Error(w, "the job is not running here", http.StatusConflict)
		case r.URL.Path == "/jobs/waiting/cancel":
			_ = json.NewEncoder(w).Encode(api.Start{State: api.StartStarted, Node: "b"})
		default:
			_ = json.NewEncoder(w).Encode(api.Start{State: api.StartFailed, Node: "b", Reason: "the job is not running"})
		}
	}))
	t.Cleanup(server.Close)
	env := map[string]string{base.EnvAddress: server.URL}
	run(t, env, "cancel", "waiting").expect(t, base.ExitOK, []string{"Cancelled waiting on b.\n"}, nil)
	run(t, env, "cancel", "idle").expect(t, base.ExitFailed, nil, []string{"is not running here"})
}

func TestJobRunAndCancel(t *testing.T) {
	var asked string
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			_, _ = io.WriteString(w, `[{"name": "backup"}]`)
			return
		}
		asked = r.Method + " " + r.URL.EscapedPath()
		switch {
		case strings.Contains(asked, "/none/"):
			http.Error(w, "404: Not Found", http.StatusNotFound)
		case strings.Contains(asked, "/off/"):
			http.Error(w, "job 'off' is disabled", http.StatusConflict)
		case strings.HasSuffix(asked, "/start"):
			_ = json.NewEncoder(w).Encode(api.Start{State: api.StartStarted})
		}
	}))
	t.Cleanup(server.Close)
	env := map[string]string{base.EnvAddress: server.URL}
	for verb, done := range map[string]string{"run": "Started", "cancel": "Cancelled"} {
		path := map[string]string{"run": "start", "cancel": "cancel"}[verb]
		run(t, env, "job", verb, "clean up").expect(t, base.ExitOK, []string{done + " clean up at " + server.URL + ".\n"}, nil)
		if want := "POST /jobs/clean%20up/" + path; asked != want {
			t.Errorf("asked %q, want %q", asked, want)
		}
		run(t, env, "job", verb, "off").expect(t, base.ExitFailed, nil, []string{"error: request failed: job 'off' is disabled\n"})
		run(t, env, "job", verb, "none").expect(t, base.ExitFailed, nil, []string{`error: the agent has no job "none"` + "\n"})
		run(t, env, "job", verb).expect(t, base.ExitMisuse, nil, []string{"a job name is required"})
		run(t, env, "job", verb, "").expect(t, base.ExitMisuse, nil, []string{"job name"})
	}
	run(t, env, "cancel", "a", "b").expect(t, base.ExitMisuse, nil, []string{`unexpected argument "b"`})
}

func TestJobRunSaysWhatCameOfIt(t *testing.T) {
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{
		"/jobs/good/start":    api.Start{State: api.StartStarted, RunID: "01a2"},
		"/jobs/replace/start": api.Start{State: api.StartWaiting, RunID: "01a3", Reason: "it starts later"},
		"/jobs/held/start":    api.Start{State: api.StartFailed, Reason: "an instance\x1b[1m runs"},
	})}
	run(t, env, "job", "run", "good").expect(t, base.ExitOK, []string{"Started good at ", ", run 01a2.\n"}, nil)
	run(t, env, "job", "run", "replace").expect(t, base.ExitOK, []string{"Accepted replace at ", ", run 01a3: it starts later.\n"}, nil)
	run(t, env, "job", "run", "held").expect(t, base.ExitFailed, nil, []string{`error: held did not start: an instance\x1b[1m runs`, "hint: yacron2 why held "})
}

func TestBackfillOfRefusedFiring(t *testing.T) {
	env := runningAgent(t, "jobs: [{name: check what has run, command: exit 0, schedule: '@daily', enabled: false}]\n")
	run(t, env, "job", "run", "check what has run", "-from=2026-02-01", "-to=2026-02-01").expect(t, base.ExitFailed, []string{"was not started: job 'check what has run' is disabled"}, nil)
}

// The newest run does not tell whether a retry is pending, or why it is late.
func TestPendingRetryIsShown(t *testing.T) {
	env := runningAgent(t, `
jobs:
  - {name: flaky, command: exit 1, schedule: "@reboot", onFailure: {retry: {maximumRetries: 1, initialDelay: 1h, maximumDelay: 1h}}}
  - {name: endless, command: exit 1, schedule: "@reboot", onFailure: {retry: {maximumRetries: -1, initialDelay: 0.1, maximumDelay: 0.1}}}
`)
	shows := func(text string, args ...string) {
		t.Helper()
		testutil.Await(t, text, func() bool { return strings.Contains(run(t, env, args...).out, text) })
	}
	shows("attempt 2, due at ", "why", "flaky")
	run(t, env, "job", "run", "flaky")
	shows("(manual)", "why", "flaky")
	shows("attempt 2, due at ", "job", "show", "flaky")
	shows("retry due in ", "job", "show", "flaky")

	shows(" attempts", "why", "endless")
	run(t, env, "job", "pause", "endless")
	shows("; waiting: the job is paused", "why", "endless")
}

func TestWaitPrintsMoreLinesThanTheAgentBuffers(t *testing.T) {
	t.Parallel()
	env := runningAgent(t, "dataDir: "+t.TempDir()+"\njobs: [{name: j, command: seq 20000, schedule: manual, captureStdout: true}]\n")
	var want strings.Builder
	for i := range 20000 {
		fmt.Fprintln(&want, i+1)
	}
	r := run(t, env, "job", "run", "-wait", "j")
	assert.Equal(t, base.ExitOK, r.code, "exit code")
	assert.Empty(t, r.err, "standard error")
	if r.out != want.String() { // too long for a diff
		t.Errorf("got %d lines, want the numbers from 1 to 20000 in order", strings.Count(r.out, "\n"))
	}
}

func TestBackfillWaitsForARunThatForbidsIt(t *testing.T) {
	t.Parallel()
	env := runningAgent(t, `jobs: [{name: j, command: 'test -n "$YACRON2_FIRING" || sleep 600', schedule: '@yearly', concurrencyPolicy: Forbid}]`)
	run(t, env, "job", "run", "j")
	var backfill sync.WaitGroup
	defer backfill.Wait()
	backfill.Go(func() {
		run(t, env, "job", "run", "j", "-from=2026-01-01", "-to=2026-01-01").expect(t, base.ExitOK, []string{"success"}, nil)
	})
	defer run(t, env, "job", "cancel", "j")
	testutil.Await(t, "the refusal", func() bool { return strings.Contains(run(t, env, "why", "-verbose", "j").out, "manual start: ") })
}
