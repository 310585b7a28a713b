package command

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

func someReasons() api.Why {
	at := func(minutes int) api.Instant { return api.At(noon.Add(time.Duration(minutes) * time.Minute)) }
	return api.Why{
		Name: "backup", Node: "yacron-a",
		Now: &api.WhyNow{Action: "skip", Code: "not-leader", Reason: "yacron-b leads", Owner: "yacron-b"},
		Decisions: []api.Decision{
			{Count: 1, At: at(-90), Trigger: "reboot", Outcome: "retired", Code: "removed", Reason: "it ran elsewhere"},
			{First: at(-60), Firing: at(-60), Count: 1, At: at(-60), Trigger: "schedule", Outcome: "run", Code: "granted", Reason: "2 of 3 nodes granted it", Owner: "yacron-a"},
			{First: at(-50), Firing: at(-10), Count: 5, At: at(-10), Trigger: "schedule", Outcome: "skipped", Code: "not-leader", Reason: "yacron-b leads", Owner: "yacron-b"},
		},
		Missed: []api.Missed{{Firing: at(-70), At: at(-69), Code: "no-quorum", Reason: "1 of 3 nodes agree"}},
		Runs: []api.Run{{
			Outcome: api.OutcomeSuccess, ExitCode: new(0), StartedAt: at(-60), FinishedAt: at(-59), Duration: new(60.0),
			Trigger: "schedule", Attempt: 1, Node: "yacron-a", Firing: at(-60),
		}},
	}
}

// For cluster-wide problems, why refers to another command.
func TestWhyNamesTheNextQuestion(t *testing.T) {
	for _, test := range []struct {
		now  api.WhyNow
		next bool
	}{
		{api.WhyNow{Action: "skip", Code: "no-quorum", Reason: "1 of 3 nodes agree"}, true},
		{api.WhyNow{Action: "skip", Code: "conflict", Reason: "two names"}, true},
		{api.WhyNow{Action: "skip", Code: "no-manager", Reason: "not running"}, true},
		{api.WhyNow{Action: "run", Code: "no-manager", Reason: "a PreferLeader job runs anyway"}, false},
		{api.WhyNow{Action: "skip", Code: "not-leader", Reason: "yacron-b leads"}, false},
		{api.WhyNow{Action: "run", Code: "leader", Reason: "this node leads"}, false},
	} {
		address := serve(t, map[string]any{"/jobs/backup/why": api.Why{Name: "backup", Node: "yacron-a", Now: &test.now}})
		r := run(t, nil, "why", "-address", address, "backup")
		r.expect(t, exitOK, []string{test.now.Reason}, nil)
		if next := strings.Contains(r.out, "Ask next    yacron2 members"); next != test.next {
			t.Errorf("%s, %s: members is named: %v", test.now.Action, test.now.Code, next)
		}
	}
}

func TestWhy(t *testing.T) {
	var asked string
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/planned" {
			_, _ = io.WriteString(w, "[]")
			return
		}
		asked = r.URL.RequestURI()
		answer := someReasons()
		if r.URL.Query().Has("at") {
			answer = api.Why{Name: "backup", Node: "yacron-a"}
		}
		data, err := api.Marshal(answer)
		if err != nil {
			t.Error(err)
		}
		_, _ = w.Write(data)
	}))
	t.Cleanup(server.Close)
	env := map[string]string{envAddress: server.URL}

	r := run(t, env, "why", "backup")
	r.expect(t, exitOK, []string{"If due now  runs on yacron-b\n"}, nil)
	golden(t, "job/why.txt", r.out)
	golden(t, "job/why-verbose.txt", run(t, env, "why", "backup", "-verbose").out)
	if asked != "/jobs/backup/why?scope=cluster" {
		t.Errorf("asked for %s", asked)
	}

	for _, instant := range []string{"2026-03-01T11:00:00Z", "2026-03-01T12:00:00+01:00", "2026-03-01 11:00:00Z"} {
		r = run(t, env, "why", "backup", "-at", instant)
		r.expect(t, exitOK, []string{"Firing  2026-03-01 11:00:00Z: this node has no record of that firing"}, nil)
		if asked != "/jobs/backup/why?at=2026-03-01T11%3A00%3A00Z&scope=cluster" {
			t.Errorf("asked for %s", asked)
		}
	}

	r = run(t, env, "why", "backup", "-format=json")
	r.expect(t, exitOK, []string{"{"}, nil)
	var back api.Why
	r.decode(t, &back)
	assert.Len(t, back.Decisions, 3, "decisions")
	assert.EqualValues(t, "yacron-b", back.Now.Owner, "current owner")
}

// On a follower, the answer is the run on the leader, and not that this node skipped the firing.
func TestWhyFitsAScreen(t *testing.T) {
	why := someReasons()
	for i := range 50 {
		at := api.At(noon.Add(time.Duration(i) * time.Minute))
		why.Decisions = append(why.Decisions, api.Decision{First: at, Firing: at, Count: 1, At: api.At(at.Add(time.Second)), Outcome: "skipped", Code: "not-leader"})
		why.Runs = append(why.Runs, api.Run{Outcome: api.OutcomeFailure, Firing: at, FinishedAt: at, Node: "yacron-b", Attempt: 2, Cause: "timed out after 10 m"})
	}
	r := run(t, nil, "why", "backup", "-address", serve(t, map[string]any{"/jobs/backup/why": why}))
	const answer = "Latest      2026-03-01 12:49:00Z: failure (attempt 2) on yacron-b: timed out after 10 m\n"
	assert.True(t, strings.HasPrefix(r.out, answer), "the output should begin with %q:\n%s", answer, r.out)
	assert.LessOrEqual(t, strings.Count(r.out, "\n"), 20, "lines in:\n%s", r.out)
	assert.Regexp(t, `-verbose lists 46 more\.\n$`, r.out, "last line")
}

func TestWhySaysWhyAnAttemptHasMoved(t *testing.T) {
	why := api.Why{
		Runs:       []api.Run{{ID: "ended", Outcome: api.OutcomeFailure, Firing: api.At(noon), Node: "b", Attempt: 2, Cause: "timed out"}},
		Running:    []api.RunningRun{{ID: "running", Firing: api.At(noon), StartedAt: api.At(noon), Node: "c", Attempt: 3}},
		Placements: map[string]string{"ended": "moved from a", "running": "moved from b"},
	}
	r := run(t, nil, "why", "backup", "-address", serve(t, map[string]any{"/jobs/backup/why": why}))
	r.expect(t, exitOK, []string{"timed out; moved from a", "on c: since 2026-03-01 12:00:00Z; moved from b"}, nil)
}

// A follower has one decision for all firings that it has left to the leader.
func TestWhyOnAFollower(t *testing.T) {
	why := someReasons()
	left := why.Decisions[2]
	why.Runs[0].Firing, why.Runs[0].Node, why.Decisions = left.First, "yacron-b", why.Decisions[2:]
	ask := func() result {
		return run(t, nil, "why", "backup", "-address", serve(t, map[string]any{"/jobs/backup/why": why}))
	}
	ask().expect(t, exitOK, []string{"Latest      2026-03-01 11:50:00Z: left to yacron-b"}, nil)
	why.Decisions = append(why.Decisions, api.Decision{First: left.Firing, Firing: left.Firing, Count: 1, At: left.Firing, Outcome: "skipped", Code: "paused", Node: "yacron-b"})
	ask().expect(t, exitOK, []string{"Latest      2026-03-01 11:50:00Z: skipped (paused) on yacron-b"}, nil)
}

func TestFormerNameLeadsToThePresentName(t *testing.T) {
	address := serve(t, map[string]any{"/job-groups": api.GroupedJobs{Jobs: []api.Job{{Name: "web-warm", FormerNames: []string{"cache", "warm"}}}}})
	run(t, nil, "job", "show", "warm", "-address", address).expect(t, exitFailed, nil, []string{`the job "warm" was renamed to "web-warm"`})
}

func TestWhyOfAFiringInTheBacklog(t *testing.T) {
	first := time.Date(2026, 3, 1, 9, 0, 0, 0, time.UTC)
	why := api.Why{Name: "backup", Node: "yacron-a", Owed: &api.Owed{Count: 2, First: api.At(first), Last: api.At(first.Add(time.Hour))}}
	address := serve(t, map[string]any{"/jobs/backup/why": why})
	for hour, want := range map[string]string{"08": "no record", "09": "not caught up", "10": "not caught up", "11": "no record"} {
		run(t, nil, "why", "backup", "-at", "2026-03-01T"+hour+":00:00Z", "-address", address).expect(t, exitOK, []string{want}, nil)
	}
}

func TestWhyOfNothing(t *testing.T) {
	address := serve(t, map[string]any{"/jobs": someJobs(), "/jobs/new/why": api.Why{Name: "new", Node: "yacron-a"}})
	run(t, nil, "why", "new", "-address", address).expect(t, exitOK, []string{"the job has not run or been due yet\n"}, nil)
	run(t, nil, "why", "feeed", "-address", address).
		expect(t, exitFailed, nil, []string{`error: the agent has no job "feeed", did you mean "feed"?`, "hint: yacron2 job list"})
	run(t, nil, "why").expect(t, exitMisuse, nil, []string{"a job name is required"})
	run(t, nil, "why", "a", "b").expect(t, exitMisuse, nil, []string{`unexpected argument "b"`})
	run(t, nil, "why", "a", "-at=now").expect(t, exitMisuse, nil, []string{"expected a time such as 2026-03-29T01:30:00Z"})
}

func TestWhyAfterAFastClock(t *testing.T) {
	ahead, later := api.At(noon.AddDate(100, 0, 0)), api.At(noon.Add(-time.Hour))
	why := api.Why{Name: "backup", Runs: []api.Run{
		{Outcome: api.OutcomeSuccess, Firing: ahead, FinishedAt: ahead}, {Outcome: api.OutcomeFailure, Firing: later, FinishedAt: later},
	}}
	r := run(t, nil, "why", "backup", "-address", serve(t, map[string]any{"/jobs/backup/why": why}))
	r.expect(t, exitOK, []string{"Latest  2026-03-01 11:00:00Z: failure"}, nil)
}
