package command

import (
	"cmp"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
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
		r.expect(t, base.ExitOK, []string{test.now.Reason}, nil)
		if next := strings.Contains(r.out, ": yacron2 members -address "+address+"\n"); next != test.next {
			t.Errorf("%s, %s: members is named: %v", test.now.Action, test.now.Code, next)
		}
	}
}

// serveWhy answers like a member of a cluster.
func serveWhy(t *testing.T, why api.Why, results ...api.FiringResult) map[string]string {
	t.Helper()
	return map[string]string{base.EnvAddress: serve(t, map[string]any{
		"/cluster": threeNodes(), "/jobs/backup/why": why, "/jobs/backup/firings": api.FiringResults{Results: results},
	})}
}

func TestWhyIsTheFinalAnswer(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, `
  - name: backup
    schedule: "43 7 * * *"
    timezone: Asia/Tokyo
    command: 'test -e DIR/broken || exit 0; seq 12 >&2; echo error at 2026-01-01 00:00:00Z >&2; exit 1'`)
	w.run("run backup -wait -at 2026-02-09").requireCode(t, base.ExitOK)
	w.touch("broken")
	for _, day := range []string{"10", "11", "12"} {
		w.run("run backup -wait -at 2026-02-"+day).requireCode(t, 1)
	}
	answer := w.await("why backup", `(?s)^.*3 firings undone.*$`)[0]
	for pattern, replacement := range map[string]string{`[0-9a-f]{32}`: "ID", `(Last success|Next run)( +).*\+09:00.*`: "$1${2}TIME"} {
		answer = regexp.MustCompile(pattern).ReplaceAllString(answer, replacement)
	}
	golden(t, "job/why-failing.txt", answer)

	w.run("status").expect(t, base.ExitFailed, []string{
		"Some jobs have problems.\n\nJobs  1 job, 1 failing\n",
		"failing  backup\n  now: exited with code 1; 3 firings undone since 2026-02-10 07:43:00+09:00\n  error at 2026-01-01 00:00:00Z\n",
	}, nil)
	run(t, w.env, "why", "backup", "-at", "2026-02-11 07:43:00+09:00").
		expect(t, base.ExitOK, []string{"backup failed", "yacron2 repair backup -from 2026-02-10T22:43:00Z -to 2026-02-10T22:43:00Z\n"}, nil)
}

func TestWhyPrintsTheRecordsOfAnOlderAgentUnmerged(t *testing.T) {
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{"/jobs/backup/why": someReasons()})}
	golden(t, "job/why-verbose.txt", run(t, env, "why", "backup").out)

	var back api.Why
	run(t, env, "why", "backup", "-format=json").decode(t, &back)
	assert.Len(t, back.Decisions, 3, "decisions")
	assert.EqualValues(t, "yacron-b", back.Now.Owner, "current owner")
}

func TestWhyAcceptsTheTimesThatCommandsPrint(t *testing.T) {
	env := serveWhy(t, api.Why{Name: "backup"})
	for _, instant := range []string{"2026-03-01T11:00:00Z", "2026-03-01 12:00:00+01:00", "2026-03-01 11:00:00Z"} {
		run(t, env, "why", "backup", "-at", instant).expect(t, base.ExitOK, []string{"this node has no record of a firing at 2026-03-01 11:00:00Z"}, nil)
	}
}

func TestWhyFoldsEqualRows(t *testing.T) {
	var results []api.FiringResult
	for i := range 50 {
		run := api.Run{Outcome: api.OutcomeSuccess, Firing: api.At(noon.Add(time.Duration(i-60) * time.Minute)), Node: "yacron-b"}
		if i >= 40 || i < 10 && i%2 == 0 {
			run.Outcome, run.Attempt, run.Cause = api.OutcomeFailure, 2, "timed out after 10 m"
		}
		run.FinishedAt = run.Firing
		results = append(results, firingWith(run))
	}
	golden(t, "job/why.txt", run(t, serveWhy(t, someReasons(), results...), "why", "backup").out)
}

func TestWhyLeadsWithTheHostThatFails(t *testing.T) {
	failure := api.Run{ID: "f", Outcome: api.OutcomeFailure, Firing: api.At(noon), Node: "b", Cause: "timed out"}
	success := api.Run{ID: "s", Outcome: api.OutcomeSuccess, Firing: api.At(noon), Node: "c"}
	failing := api.Condition{Kind: api.ConditionFailing, RunID: "f", Node: "b", Detail: "on b: timed out; also on d"}
	why := api.Why{Name: "backup", Health: &api.JobHealth{Conditions: []api.Condition{failing}}}
	r := run(t, serveWhy(t, why, firingWith(failure), firingWith(success)), "why", "backup")
	r.expect(t, base.ExitOK, []string{"backup failed on b: timed out\n", "Failing  also on d\n", "success  c\n"}, nil)
}

func TestWhyLeadsWithARunWhoseNodeDoesNotAnswer(t *testing.T) {
	running := func(node string) api.FiringResult {
		return api.FiringResult{Result: api.RecordRunning, Node: node, Running: []api.RunningRun{{ID: "on " + node}}}
	}
	why := api.Why{Name: "backup", Health: &api.JobHealth{Conditions: []api.Condition{{Kind: api.ConditionFailing, RunID: "on b"}}}}
	run(t, serveWhy(t, why, running("b"), running("c")), "why", "backup").expect(t, base.ExitOK, []string{"backup is running on b"}, nil)
}

func TestWhySaysWhyAnAttemptHasMoved(t *testing.T) {
	ended := firingWith(api.Run{ID: "ended", Outcome: api.OutcomeFailure, Firing: api.At(noon), Node: "b", Attempt: 2, Cause: "timed out"})
	running := api.FiringResult{Result: api.RecordRunning, Node: "c", Running: []api.RunningRun{{ID: "running", StartedAt: api.At(noon)}}}
	why := api.Why{Placements: map[string]string{"ended": "moved from a", "running": "moved from b"}}
	r := run(t, serveWhy(t, why, ended, running), "why", "backup")
	r.expect(t, base.ExitOK, []string{"timed out; moved from a", "on c: since 2026-03-01 12:00:00Z; moved from b"}, nil)
}

func TestFormerNameLeadsToThePresentName(t *testing.T) {
	address := serve(t, map[string]any{"/job-groups": api.GroupedJobs{Jobs: []api.Job{{Name: "web-warm", FormerNames: []string{"cache", "warm"}}}}})
	run(t, nil, "job", "show", "warm", "-address", address).expect(t, base.ExitFailed, nil, []string{`the job "warm" was renamed to "web-warm"`})
}

func TestWhyOfAFiringInTheBacklog(t *testing.T) {
	first := time.Date(2026, 3, 1, 9, 0, 0, 0, time.UTC)
	why := api.Why{Name: "backup", Node: "yacron-a", Owed: &api.Owed{Count: 2, First: api.At(first), Last: api.At(first.Add(time.Hour))}}
	address := serve(t, map[string]any{"/jobs/backup/why": why})
	for hour, want := range map[string]string{"08": "no record", "09": "not caught up", "10": "not caught up", "11": "no record"} {
		run(t, nil, "why", "backup", "-at", "2026-03-01T"+hour+":00:00Z", "-address", address).expect(t, base.ExitOK, []string{want}, nil)
	}
}

func TestWhyOfNothing(t *testing.T) {
	address := serve(t, map[string]any{"/jobs": someJobs(), "/jobs/new/why": api.Why{Name: "new", Node: "yacron-a"}})
	run(t, nil, "why", "new", "-address", address).expect(t, base.ExitOK, []string{"the job has not run or been due yet\n"}, nil)
	run(t, nil, "why", "feeed", "-address", address).
		expect(t, base.ExitFailed, nil, []string{`error: the agent has no job "feeed", did you mean "feed"?`, "hint: yacron2 jobs"})
	run(t, nil, "why").expect(t, base.ExitMisuse, nil, []string{"a job name is required"})
	run(t, nil, "why", "a", "b").expect(t, base.ExitMisuse, nil, []string{`unexpected argument "b"`})
	run(t, nil, "why", "a", "-at=now").expect(t, base.ExitMisuse, nil, []string{"expected a time such as 2026-03-29T01:30:00Z"})
}

// firingWith returns the result that an agent reports for a firing with one run.
func firingWith(run api.Run) api.FiringResult {
	return api.FiringResult{
		First: run.Firing, Last: run.Firing, At: cmp.Or(run.Firing, run.StartedAt, run.FinishedAt), Count: 1,
		Result: run.Outcome, Node: run.Node, Runs: []api.Run{run},
	}
}
