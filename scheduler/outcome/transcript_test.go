package outcome

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
)

// In a transcript, node a owns a job, and handles the outcome of its firing at 01:00 ten minutes later. A command is
// "publish" or "complete", followed by some of these settings.
var settings = map[string]func(*scene){
	"succeeded": ended(core.Succeeded, 0), "failed": ended(core.Failed, 0), "cancelled": ended(core.Cancelled, 0),
	"lost": ended(core.Lost, core.NoTrace), "superseded": ended(core.Cancelled, core.Superseded),
	"down": ended(core.Missed, core.Down), "removed": ended(core.Missed, core.Changed), "fenced": ended(core.Unknown, core.Fenced),
	"paused": ended(core.Skipped, core.Paused), "blocked": ended(core.Blocked, core.Upstream),
	"unmet": ended(core.Skipped, core.Unmet), "unmet-repair": ended(core.Missed, core.Unmet),

	"retry":     func(s *scene) { s.Attempt = 2 },
	"on-a":      func(s *scene) { s.Holder, s.HolderNode = 1, "a" },
	"on-b":      func(s *scene) { s.Holder, s.HolderNode = 2, "b" },
	"b-answers": func(s *scene) { s.HolderAnswers, s.NodeAnswers = true, true },
	"waited":    func(s *scene) { s.waited = RecordWait },

	"step":         func(s *scene) { s.Job.After = []string{"dump"} },
	"replace":      func(s *scene) { s.Job.Replaces = true },
	"disabled":     func(s *scene) { s.Job.Enabled = false },
	"excluded":     func(s *scene) { s.Job.Excluded, s.Chain = true, core.Local.Key("j") },
	"stopping":     func(s *scene) { s.Agent.Stopping = true },
	"cut-off":      func(s *scene) { s.Job.MayRunUnseen = true },
	"step-blocked": func(s *scene) { s.BlockedStep = "upload" },

	"has-start": has(""), "has-success": has(history.Success), "has-cancel": has(history.Cancelled), "has-loss": has(history.Lost),
}

var firing = time.Date(2000, 1, 1, 1, 0, 0, 0, time.UTC)

type scene struct {
	Input
	waited time.Duration
}

func ended(result core.Result, cause core.Cause) func(*scene) {
	return func(s *scene) { s.Result, s.Cause = result, cause }
}

// has gives the history a record of the attempt.
func has(o history.Outcome) func(*scene) {
	return func(s *scene) {
		run := &history.Run{ID: "real", Job: "j", Node: "b", Firing: firing, Attempt: s.Attempt, StartedAt: firing, Outcome: o}
		s.Known = Known{Attempt: run, Newest: run}
	}
}

func play(t *testing.T, d *datadriven.TestData) string {
	at := core.TimeOf(firing)
	s := &scene{Input: Input{
		Outcome: core.Outcome{Run: core.Run{Chain: "j", Job: "j", Firing: at, Attempt: 1}, First: at, Count: 1, Final: true},
		Job:     Job{Name: "j", Chain: "j", Enabled: true},
		Agent:   Agent{Node: "a", Holder: 1, Now: firing.Add(10 * time.Minute), Started: firing.Add(-time.Hour), InCluster: true},
		NewID:   "new",
	}}
	for _, arg := range d.CmdArgs {
		if settings[arg.Key] == nil {
			d.Fatalf(t, "unknown setting %q", arg.Key)
		}
		settings[arg.Key](s)
	}
	if d.Cmd == "publish" {
		return describe(Publish(&s.Input))
	}
	action, record := Complete(&s.Input, s.waited)
	return map[Action]string{Release: "release\n", Wait: "wait\n", Write: describe(record)}[action]
}

func describe(r Record) string {
	var text strings.Builder
	switch {
	case r.Run != nil:
		kind := map[bool]string{false: "run", true: "inferred run"}[r.Run.Inferred]
		fmt.Fprintf(&text, "%s %s on %s: %s at %s\n", kind, r.Run.ID, cmp.Or(r.Run.Node, "?"), r.Run.Outcome, r.Run.FinishedAt.Format("15:04"))
		if r.Run.FailReason != "" {
			fmt.Fprintln(&text, r.Run.FailReason)
		}
	case r.Missed != nil:
		fmt.Fprintf(&text, "miss %s: %s\n", r.Missed.Code, r.Missed.Reason)
	case r.Annotation != nil:
		fmt.Fprintf(&text, "skip %s\n", r.Annotation.Data)
	}
	if r.Report {
		fmt.Fprintln(&text, "reported")
	}
	return cmp.Or(text.String(), "nothing\n")
}

func TestTranscripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) { datadriven.RunTest(t, path, play) })
}

// Each rule has a transcript with its name, which fails once the rule is switched off.
func TestEachRuleIsNeededByItsTranscript(t *testing.T) {
	for i, rule := range slices.Clone(publishRules) {
		publishRules[i].applies = func(*Input) bool { return false }
		wantFailure(t, rule.name)
		publishRules[i] = rule
	}
	for i, rule := range slices.Clone(completeRules) {
		completeRules[i].applies = func(pending) bool { return false }
		wantFailure(t, rule.name)
		completeRules[i] = rule
	}
}

func wantFailure(t *testing.T, rule string) {
	t.Helper()
	text, err := os.ReadFile("testdata/" + rule + ".txt")
	if err != nil {
		t.Fatalf("rule %s needs a transcript: %v", rule, err)
	}
	failed := false
	datadriven.RunTestFromString(t, string(text), func(t *testing.T, d *datadriven.TestData) string {
		failed = failed || play(t, d) != d.Expected
		return d.Expected
	})
	if !failed {
		t.Errorf("the transcript of %s passes without that rule", rule)
	}
}
