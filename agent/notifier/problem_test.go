package notifier

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

// bodiesOf returns what a webhook with a template receives from send. The webhook is also that of onProblem.
func bodiesOf(t *testing.T, template string, send func(Sender, *report.Hooks)) []string {
	server := webhooktest.New(t, nil)
	hooks := &report.Hooks{Webhook: &report.Webhook{URL: report.Secret{Value: server.URL}, Body: &template}}
	cfg := &config.Config{OnProblem: &config.OnProblem{Hooks: hooks}, Web: &config.Web{ExternalURL: "https://cron.example"}}
	s := Sender{Reporter: report.New(report.Config{}), History: history.NewMemory(),
		Config: func() *config.Config { return cfg }, Node: func() string { return "a" }}
	send(s, hooks)
	testutil.Must(t, s.Reporter.Stop(t.Context()))
	return server.Bodies()
}

// untracked is the Tracker of a notification that no other node sends.
type untracked struct{}

func (untracked) Needs(string) bool { return true }
func (untracked) Accepted(string)   {}
func (untracked) PartlyAccepted()   {}
func (untracked) TimedOut(string)   {}
func (untracked) Superseded() bool  { return false }

func TestProblemCannotForgeLines(t *testing.T) {
	const forged = "x\x1b[2J\a\n\nforged\rforged\u2028forged"
	notification := func(key, job string) alarm.Notification {
		n := alarm.Notification{Tracker: untracked{}, Done: func() {}}
		n.Problem.OpenProblem = api.OpenProblem{
			Key: key, Code: forged, Job: job, Jobs: []string{forged}, Node: forged, Cause: forged, Repair: forged,
			FirstLines: []string{forged}, LastLines: []string{forged},
		}
		return n
	}
	got := bodiesOf(t, "{{ default_text }}{{ fail_reason }}", func(s Sender, _ *report.Hooks) {
		s.Problems([]alarm.Notification{notification("1", forged), notification("2", "")})
	})
	require.Len(t, got, 1, "messages")
	for _, forbidden := range []string{"\nforged", "\x1b", "\a", "\r", "\u2028"} {
		assert.NotContains(t, got[0], forbidden, "body of the message")
	}
}

func TestProblemQuotesBothEndsOfTheErrorOutput(t *testing.T) {
	n := alarm.Notification{Tracker: untracked{}, Done: func() {}}
	n.Problem.OpenProblem = api.OpenProblem{Job: "j", Cause: "exit code 1", FirstLines: []string{"boom", "…"}, LastLines: []string{"at main"}}
	got := bodiesOf(t, "{{ problem_text }};{{ problems[0].first_lines }};{{ problems[0].last_lines }};{{ stderr }}", func(s Sender, _ *report.Hooks) {
		s.Problems([]alarm.Notification{n})
	})
	assert.Equal(t, []string{"Cause: exit code 1\n| boom\n| …\n| at main;boom\n…;at main;at main"}, got, "messages")
}

func TestListOfProblemsQuotesTheLineThatExplainsEachFailure(t *testing.T) {
	notification := func(job string, lines ...string) alarm.Notification {
		n := alarm.Notification{Tracker: untracked{}, Done: func() {}}
		n.Problem.OpenProblem = api.OpenProblem{Key: job, Job: job, Cause: "exit code 1", LastLines: lines}
		return n
	}
	got := bodiesOf(t, "{{ fail_reason }};{{ problems[0].error_line }}", func(s Sender, _ *report.Hooks) {
		s.Problems([]alarm.Notification{notification("a", "ERROR:  division by zero", "LINE 3: net / 0"), notification("b")})
	})
	require.Len(t, got, 1, "messages")
	assert.Contains(t, got[0], "exit code 1; output: ERROR: division by zero\n", "the line of the problem")
	assert.Contains(t, got[0], ";ERROR:  division by zero", "the variable")
}

func TestIDOfAProblemSurvivesARename(t *testing.T) {
	notification := func(firstName, job string) alarm.Notification {
		key := "failing\t" + firstName + "\t"
		n := alarm.Notification{Alarm: report.Alarm{Check: key}, Tracker: untracked{}, Done: func() {}}
		n.Problem.OpenProblem = api.OpenProblem{Key: key, Job: job}
		return n
	}
	id := func(list ...alarm.Notification) []string {
		return bodiesOf(t, "{{ report_id }}", func(s Sender, _ *report.Hooks) { s.Problems(list) })
	}
	before, after, other := notification("dump", "dump"), notification("dump", "backup"), notification("mirror", "mirror")
	assert.Equal(t, id(before), id(after), "the ID of the problem")
	assert.Equal(t, id(before, other), id(after, other), "the ID of a list")
	assert.NotEqual(t, id(before), id(other), "the ID of a different job's problem")
}

func TestEndOfAnEventOnlyResolvesItsAlert(t *testing.T) {
	n := alarm.Notification{Alarm: report.Alarm{Resolved: true}, Tracker: untracked{}, Done: func() {}}
	n.Problem.Code = api.CodeMemberRemoved
	got := bodiesOf(t, "chat", func(s Sender, hooks *report.Hooks) {
		hooks.PagerDuty = &report.PagerDuty{IntegrationKey: report.Secret{Value: "key"}, URL: hooks.Webhook.URL.Value}
		s.Problems([]alarm.Notification{n})
	})
	if len(got) != 1 || !strings.Contains(got[0], `"resolve"`) {
		t.Errorf("got %q", got)
	}
}

// The previous sender has left the beginning of y unsent, which must not arrive after its end.
func TestListsKeepTheOrderOfEachProblem(t *testing.T) {
	var done atomic.Int32
	notification := func(job string, over bool) alarm.Notification {
		n := alarm.Notification{Alarm: report.Alarm{Check: job, Resolved: over}, Ending: "succeeded", Tracker: untracked{}, Done: func() { done.Add(1) }}
		n.Problem.OpenProblem = api.OpenProblem{Key: job, Kind: api.ConditionFailing, Job: job, Node: "web1"}
		return n
	}
	got := bodiesOf(t, "{{ problem_title }} ({{ name }})", func(s Sender, _ *report.Hooks) {
		s.Problems([]alarm.Notification{notification("x", true), notification("y", false), notification("y", true), notification("z", false)})
	})
	want := []string{"Job x no longer fails on web1 (x)", "2 problems: Job y failed on web1; Job z failed on web1 (y, z)", "Job y no longer fails on web1 (y)"}
	if !slices.Equal(got, want) || done.Load() != 4 {
		t.Errorf("got %q with %d receipts, want %q", got, done.Load(), want)
	}
}

func TestOnLateLeadsToTheRunThatCausedIt(t *testing.T) {
	got := bodiesOf(t, "{{ default_text }} [{{ fail_reason }}]", func(s Sender, hooks *report.Hooks) {
		testutil.Must(t, s.History.AddRun(history.Run{
			ID: "r1", Job: "sync", Node: "shop1", Outcome: history.Failure, FinishedAt: time.Now(),
			Failure: history.RuleFailure{Rule: history.FailsNonzeroReturn}, ExitCode: new(73), Output: []history.Line{{Stream: "stderr", Text: "quota exceeded"}},
		}))
		job := &jobspec.Job{Name: "sync", OnLate: hooks, SaveLimit: 10, CaptureStderr: true}
		s.Alarm(job, report.Alarm{Check: "maxConsecutiveFailures", Run: "r1"}, "3 runs have failed", func() {})
	})
	for _, want := range []string{"on shop1: exited with code 73", "quota exceeded", "job/sync/run/r1", "[3 runs have failed]"} {
		if len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}
