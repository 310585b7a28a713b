package ledger_test

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/repair"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// TestTranscripts runs the files in testdata. They have two commands:
//
//	jobs                 begins a case with one chain, in YAML
//	plan [OPTION...]     adds the events in its input, and prints the plan for firings up to 100h, or as in from= and to=
//
// A time such as 1h30m counts from midnight. An event is a line "JOB EVENT FIRING[..LAST] OPTION=VALUE...", or a setting of
// the chain. See script.apply. After a change, "go test ./scheduler/ledger -rewrite" updates the results.
func TestTranscripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		var s *script
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if d.Cmd == "jobs" {
				s = newScript(t, d.Input)
				return ""
			}
			for line := range strings.Lines(d.Input) {
				s.apply(strings.Fields(line))
			}
			args := map[string]string{"from": "0s", "to": "100h"}
			for _, arg := range d.CmdArgs {
				args[arg.Key] = strings.Join(arg.Vals, "")
			}
			s.chain.Period = history.Span{First: s.time(args["from"]), Last: s.time(args["to"])}
			s.chain.Now, s.chain.IsNamed = s.now, d.HasArg("named")
			s.plan = repair.Plan(&s.chain, repair.Options{Lost: d.HasArg("lost"), Paused: d.HasArg("paused"), Latest: d.HasArg("latest"), OnlyProblems: d.HasArg("problems")})
			return describe(&s.plan, d.HasArg("firings"))
		})
	})
}

var midnight = time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)

type script struct {
	t     *testing.T
	chain repair.Chain
	now   time.Time
	plan  api.RepairPlan // the newest
}

func newScript(t *testing.T, jobs string) *script {
	cfg, diagnostics := config.Load(config.Sources{Inline: []config.Inline{{Name: "jobs.yaml", Text: "jobs:\n" + jobs}}})
	require.NotNil(t, cfg, "the configuration should load:\n%v", diagnostics)
	s := &script{t: t, now: midnight.Add(100 * time.Hour)}
	for _, job := range jobspec.Chains(cfg.Jobs)[0].Members {
		s.chain.Jobs = append(s.chain.Jobs, &ledger.Job{Job: job, Progress: &ledger.Progress{Shared: true}})
	}
	s.chain.Name = s.chain.Jobs[0].Name
	return s
}

// time returns the zero time for "" and "-".
func (s *script) time(text string) time.Time {
	if text == "" || text == "-" {
		return time.Time{}
	}
	d, err := time.ParseDuration(text)
	require.NoError(s.t, err)
	return midnight.Add(d)
}

func (s *script) apply(words []string) {
	switch words[0] {
	case "now":
		s.now = s.time(words[1])
	case "complete-after":
		s.chain.CompleteAfter = s.time(words[1])
	case "host":
		s.chain.Host, s.chain.IsOfHost = words[1], true
	case "outdated":
		s.chain.Outdated = "this node has no quorum"
	case "mark": // This replaces the mark, as the agent does. The first mark begins at midnight.
		s.chain.Period, s.chain.Now = history.Span{}, s.now
		s.chain.Mark.From = cmp.Or(s.chain.Mark.From, midnight)
		s.chain.Mark = ledger.Read(&s.chain.Chain).NextMark(s.now)
	case "retention":
		for _, j := range s.chain.Jobs {
			j.Runs, j.Misses, j.Skips = nil, nil, nil
		}
	case "hidden":
		s.chain.Hidden = true
	case "dismiss": // This stores the dismissal of the previous plan, as the agent does.
		d := s.plan.Dismissals[0]
		for _, j := range s.chain.Jobs {
			j.Dismissals = append(j.Dismissals, history.Dismissal{First: d.First.Time, Last: d.Last.Time, UpTo: d.UpTo.Time, Manual: d.Manual, Paused: d.Paused})
		}
	default:
		i := slices.IndexFunc(s.chain.Jobs, func(j *ledger.Job) bool { return j.Name == words[0] })
		require.GreaterOrEqual(s.t, i, 0, "position of the job %q", words[0])
		s.applyToJob(s.chain.Jobs[i], words[1], words[2:])
	}
}

func (s *script) applyToJob(j *ledger.Job, event string, args []string) {
	var span history.Span
	options := make(map[string]string)
	for _, arg := range args {
		if key, value, isOption := strings.Cut(arg, "="); isOption {
			options[key] = value
		} else {
			first, last, _ := strings.Cut(arg, "..")
			span = history.Span{First: s.time(first), Last: s.time(cmp.Or(last, first))}
		}
	}
	var first time.Time
	var count int64
	if span.First.Before(span.Last) {
		first, count = span.First, j.Schedule.Count(span.First.Add(-time.Second), span.Last, j.Location)
	}
	if options["count"] != "" {
		count, _ = strconv.ParseInt(options["count"], 10, 64)
	}
	switch event {
	case "success", "failure", "lost", "cancelled", "running", "unheard-of":
		j.Runs = append(j.Runs, s.run(j, event, span.First, options))
	case "missed":
		j.Misses = append(j.Misses, &history.Missed{
			First: first, Firing: span.Last, Count: count, At: cmp.Or(s.time(options["at"]), span.Last),
			Code: cmp.Or(options["code"], scheduler.CodeDown), Doubt: history.Doubt(options["doubt"]), Once: options["once"] != "",
		})
	case "skipped", "blocked":
		code := cmp.Or(options["code"], scheduler.CodeUpstream)
		j.Skips = append(j.Skips, scheduler.Skip{First: first, Firing: span.Last, Count: count, Code: code, Blocked: event == "blocked", RepeatedAt: s.time(options["repeat"])})
	case "requested-in-gap":
		s.chain.RepeatsInGap = append(s.chain.RepeatsInGap, scheduler.Repeat{Span: span, At: s.time(options["at"])})
	case "unaccounted":
		j.Unaccounted = append(j.Unaccounted, span)
	case "unjudged":
		j.Unjudged = append(j.Unjudged, span)
	case "open":
		j.Progress.Open = append(j.Progress.Open, span.First)
	case "closed":
		j.Progress.Open, j.Awaiting = nil, nil
	case "awaiting":
		j.Awaiting = append(j.Awaiting, span.First)
	case "is-paused":
		s.chain.Paused = map[string]bool{j.Name: true}
	case "is-disabled":
		j.Enabled = false
	case "is-elsewhere":
		s.chain.Obstacles = map[string]string{j.Name: "this node cannot start it (ask the agent on b)"}
	default:
		s.t.Fatalf("unknown event %q", event)
	}
}

// run returns a run of one minute. It starts at the option at, or else at the option repeat, or else at its firing.
func (s *script) run(j *ledger.Job, event string, firing time.Time, options map[string]string) *history.Run {
	run := &history.Run{
		ID: fmt.Sprint(j.Name, len(j.Runs)+1), Node: "a", Firing: firing, Outcome: history.Outcome(event), Code: history.Ending(options["code"]),
		RepeatedAt: s.time(options["repeat"]), RetryAt: s.time(options["retry"]), Trigger: options["trigger"],
	}
	run.Attempt, _ = strconv.Atoi(cmp.Or(options["attempt"], "1"))
	run.StartedAt = cmp.Or(s.time(options["at"]), run.RepeatedAt, firing)
	run.FinishedAt = run.StartedAt.Add(time.Minute)
	if event == "running" {
		run.Outcome, run.FinishedAt = "", time.Time{}
	}
	if options["started"] == "no" {
		run.StartedAt = time.Time{}
	}
	if options["secret"] != "" {
		run.Values = &history.RunValues{Unknown: []string{options["secret"]}}
	}
	if name, value, isSet := strings.Cut(options["set"], ":"); isSet {
		run.Values = &history.RunValues{Set: map[string]string{name: value}}
	}
	if options["silent"] != "" {
		s.chain.Silent = append(s.chain.Silent, run)
	}
	return run
}

func clock(at time.Time) string {
	return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(at.Sub(midnight).String())
}

func describe(plan *api.RepairPlan, withFirings bool) string {
	var lines []string
	for _, w := range plan.Work {
		count := strconv.Itoa(w.Count)
		if w.More {
			count += "+"
		}
		lines = append(lines, fmt.Sprintf("%s: %s from %s: %s", w.State, count, clock(w.First.Time), w.Action))
		for _, f := range w.Firings {
			condition, _ := repair.ParseFingerprint(f.Fingerprint)
			if known := "nothing"; withFirings {
				if !condition.KnownUpTo.IsZero() {
					known = clock(condition.KnownUpTo)
				}
				lines = append(lines, fmt.Sprintf("  %s starts %v, repairs %v, knows %s", clock(f.Firing.Time), w.Steps, f.RunIDs, known))
			}
		}
	}
	if plan.Dismissed {
		lines = append(lines, "passes over dismissals")
	}
	return cmp.Or(strings.Join(lines, "\n"), "nothing")
}
