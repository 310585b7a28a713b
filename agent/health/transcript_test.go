package health_test

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/display"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// TestTranscripts runs the files that testdata/README.md describes.
func TestTranscripts(t *testing.T) {
	datadriven.Walk(t, "testdata/rules", func(t *testing.T, path string) {
		var s *script
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			switch d.Cmd {
			case "job":
				s = newScript(t, d)
				return ""
			case "reschedule":
				s.load(d.Input)
				s.progress.Since = s.time(d.CmdArgs[0].Key)
				return ""
			case "at":
				for line := range strings.Lines(d.Input) {
					s.apply(strings.Fields(line))
				}
				return s.report(s.time(d.CmdArgs[0].Key), d)
			}
			return "unknown command"
		})
	})
}

var midnight = time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)

// script is the timeline of the job j, as node a sees it.
type script struct {
	t      *testing.T
	config *config.Config
	status scheduler.JobStatus
	places []health.Place

	runs    []*history.Run // of all jobs, including the runs in progress
	misses  []history.Missed
	blocked map[string][]scheduler.Skip // by job
	// wasPresent has the jobs of the first configuration. A failure of j has blocked the steps among them.
	wasPresent map[string]bool
	progress   scheduler.Progress
	upstream   []health.Upstream
	started    time.Time
	details    health.Details
	archived   time.Duration
	mark       time.Time

	dismissals map[string]history.Dismissals // by node
	silences   []api.Silence
	limits     health.Limits
	open       map[string]string // the codes of the open problems, by key
}

func newScript(t *testing.T, d *datadriven.TestData) *script {
	s := &script{t: t, open: make(map[string]string), places: []health.Place{{Name: "a"}}, started: midnight.Add(-time.Second)}
	s.progress.Since = s.started
	s.blocked = make(map[string][]scheduler.Skip)
	s.dismissals = make(map[string]history.Dismissals)
	s.details.Drains = make(map[string]health.Drains)
	s.limits.Records = make(map[string]history.Alarm)
	if d.HasArg("cluster") {
		s.places = append(s.places, health.Place{Name: "b", Confined: d.HasArg("confined")})
	}
	s.load(d.Input)
	s.wasPresent = lists.Set(lists.Map(s.config.Jobs, func(job *jobspec.Job) string { return job.Name }))
	return s
}

// load reads the keys of the job, of further jobs after a line with "+", and top-level sections.
func (s *script) load(input string) {
	var sections, jobs string
	for line := range strings.Lines(input + "\n") {
		switch other, isOther := strings.CutPrefix(line, "+ "); {
		case isOther:
			jobs += "- " + other
		case strings.HasPrefix(line, "health:"), strings.HasPrefix(line, "limits:"):
			sections += line
		default:
			jobs += "  " + line
		}
	}
	if own, _, _ := strings.Cut(input, "\n+ "); !strings.Contains(own, "approval") {
		jobs = "  command: 'true'\n" + jobs
	}
	cfg, diagnostics := config.Load(config.Sources{Inline: []config.Inline{{Name: "jobs.yaml", Text: sections + "jobs:\n- name: j\n" + jobs}}})
	require.NotNil(s.t, cfg, "the configuration should load:\n%v", diagnostics)
	s.config = cfg
	s.status.Job = cfg.Jobs[slices.IndexFunc(cfg.Jobs, func(j *jobspec.Job) bool { return j.Name == "j" })]
}

// time parses the time since midnight, such as 1h30m. It returns the zero time for "".
func (s *script) time(text string) time.Time {
	if text == "" {
		return time.Time{}
	}
	d, err := time.ParseDuration(text)
	testutil.Must(s.t, err)
	return midnight.Add(d)
}

// apply adds an event to the timeline.
func (s *script) apply(words []string) {
	var period history.Span
	options := make(map[string]string)
	for _, word := range words[1:] {
		if key, value, ok := strings.Cut(word, "="); ok {
			options[key] = value
		} else {
			from, to, _ := strings.Cut(word, "..")
			period = history.Span{First: s.time(from), Last: s.time(to)}
		}
	}
	node := cmp.Or(options["on"], "a")
	switch event := words[0]; event {
	case "running", "success", "failure", "lost", "cancelled", "killed", "not-yet":
		s.addRun(event, period, node, options)
	case "missed":
		s.misses = append(s.misses, history.Missed{Job: cmp.Or(options["job"], "j"), Firing: period.First, At: period.First, Node: node, Code: cmp.Or(options["code"], "down"), Reason: "no agent was running"})
	case "skipped":
		s.details.Skips = append(s.details.Skips, scheduler.Skip{Firing: period.First, Code: options["code"]})
	case "unmet":
		for at := period.First; !at.After(period.Last); at = at.Add(time.Hour) {
			run := &history.Run{Job: "j", Node: node, Firing: at, StartedAt: at, FinishedAt: at}
			run.MarkSkipped("")
			s.runs, s.limits.LastSkip = append(s.runs, run), at
			s.details.Skips = append(s.details.Skips, scheduler.Skip{Firing: at, Code: scheduler.CodeCondition})
		}
	case "blocked", "passed-over":
		job := cmp.Or(options["job"], "j")
		skip := scheduler.Skip{Firing: period.First, Node: node, Code: scheduler.CodeUpstream, Blocked: event == "blocked", RepeatedAt: s.time(options["repeat"])}
		s.blocked[job] = append(s.blocked[job], skip)
	case "dismissed":
		_, isManual := options["manual"]
		s.dismissals[node] = append(s.dismissals[node], history.Dismissal{First: period.First, Last: period.Last, UpTo: s.time(options["upTo"]), Manual: isManual})
	case "reopened":
		s.progress.Open = []time.Time{period.First}
	case "moved":
		s.misses = append(s.misses, history.Missed{Job: "j", Firing: period.First, At: period.First, Node: node, Code: scheduler.CodeRemoved,
			Doubt: history.Moved, Reason: "it was pending when the job was moved to another chain, which may have run it"})
	case "granted":
		s.status.Grants = []scheduler.Grant{{Firing: period.First, Attempt: 1, Node: node, LostAt: s.time(options["lostAt"])}}
	case "not-granted":
		s.status.Grants = nil
	case "retry-waits":
		s.status.Grants = nil
		s.status.Retries = 1
	case "undecided":
		s.progress.Pending = []history.Span{{First: period.First, Last: period.First}}
	case "ready":
		s.progress.OldestReady = s.time(options["round"])
		s.upstream = []health.Upstream{{EndedAt: period.First}}
	case "waiting":
		s.status.Waiting = "it waits for a slot"
	case "paused":
		s.details.Pauses = append(s.details.Pauses, period)
		s.limits.Pause = &history.Pause{Job: "j", Since: period.First, Until: period.Last}
	case "drained":
		s.details.Drains[node] = health.Drains{Active: true, Since: period.First}
	case "undrained":
		s.details.Drains[node] = health.Drains{Ended: []history.Span{{First: s.details.Drains[node].Since, Last: period.First}}}
	case "owed":
		s.status.Owed = &display.Owed{First: period.First, Count: 9}
	case "marked":
		s.mark = period.First
	case "restarted":
		s.started = period.First
	case "archived":
		s.archived = period.First.Sub(midnight)
	case "dropped":
		s.runs = slices.DeleteFunc(s.runs, func(r *history.Run) bool { return r.StartedAt.Equal(period.First) })
	default:
		s.applySetting(event, options)
	}
}

func (s *script) applySetting(event string, options map[string]string) {
	switch event {
	case "b-silent", "b-answers":
		s.places[1].Down = event == "b-silent"
	case "b-owns-job-and-is-away":
		s.status.Host = "b"
		s.places = []health.Place{{Name: "b", Down: true, Away: true}}
	case "sensor":
		s.status.Job.Sensor = true
	case "machine-crontab":
		s.status.Job.Crontab = new(jobspec.Crontab)
	case "silence":
		s.silences = append(s.silences, api.Silence{Match: "j", Node: options["on"]})
	default:
		s.t.Fatalf("unknown event %q", event)
	}
}

// addRun records a run, in place of the record of its start.
func (s *script) addRun(event string, period history.Span, node string, options map[string]string) {
	run := &history.Run{
		Job: cmp.Or(options["job"], "j"), Node: node, StartedAt: period.First, FinishedAt: period.Last,
		Firing:   cmp.Or(s.time(options["backfill"]), s.time(options["firing"]), period.First),
		Backfill: options["backfill"] != "", RetryAt: s.time(options["retry"]), RepeatedAt: s.time(options["repeat"]),
	}
	run.ID = fmt.Sprint(run.Job, node, period.First.Unix())
	if _, isManual := options["manual"]; isManual {
		run.Firing, run.Trigger = time.Time{}, "manual"
	}
	if name, value, isSet := strings.Cut(options["set"], ":"); isSet {
		run.Values = &history.RunValues{Set: map[string]string{name: value}, Unknown: strings.Fields(options["unknown"])}
	}
	if node != "" && s.status.Job.ClusterPolicy != election.EveryNode && event == "not-yet" {
		run.Holder = 1
	}
	if options["badSource"]+options["missing"] != "" {
		run.Values = &history.RunValues{BadSource: options["badSource"], Missing: options["missing"]}
	}
	if failure, hasCleanup := options["cleanup"]; hasCleanup {
		run.Cleanup = &history.CleanupResult{Failure: failure}
	}
	run.Code, run.PollUntil = history.Ending(options["code"]), s.time(options["until"])
	run.Attempt, _ = strconv.Atoi(cmp.Or(options["attempt"], "1"))
	switch event {
	case "running":
		run.FollowsSuccess = slices.ContainsFunc(s.runs, func(r *history.Run) bool { return r.Job == run.Job && r.Outcome == history.Success })
	case "not-yet":
		run.Outcome, run.PollUntil = history.NotYet, s.status.Job.Poll.Deadline(run.Attempt, run.FinishedAt)
	case "killed":
		run.Outcome, run.Code, run.FailReason = history.Cancelled, history.Shutdown, history.ShutdownText
	default:
		run.Outcome = history.Outcome(event)
	}
	if run.Job == "j" {
		s.status.Waiting = ""
		s.status.Retries = 0
	}
	s.runs = append(slices.DeleteFunc(s.runs, func(r *history.Run) bool { return r.ID == run.ID }), run)
}

func (s *script) policy() health.Policy {
	job := s.status.Job
	return health.Policy{
		Definition: health.DefinitionOf(job), Splay: job.Splay, Chained: job.Chain != "", PerHost: len(s.places) == 1 || job.ClusterPolicy == election.EveryNode,
		MinGrace: s.config.Health.MinGrace, Exempt: slices.Contains(s.config.Health.Except, "j"),
	}
}

func (s *script) timeline() health.Timeline {
	bIsSilent := s.places[len(s.places)-1].Down
	t := health.Timeline{
		Entry:  &api.Job{Name: "j", After: s.status.Job.After, Command: "true", Host: s.status.Host, Overdue: s.status.Late},
		Status: &s.status, Misses: s.missesOf("j"), Grants: s.status.Grants,
		Placement: health.Placement{Self: "a", Alone: len(s.places) == 1, Places: s.places, Silent: []string{"b"}},
		Firings: &health.Firings{
			Lateness: health.LatenessOf(s.status.Job), Progress: &s.progress, Upstream: s.upstream, AgentStarted: s.started, JobsLoaded: s.started,
		},
	}
	t.Dismissals = func(node string) history.Dismissals { return s.dismissals[node] }
	for i := range t.Grants {
		t.Grants[i].Silent = bIsSilent
	}
	for _, run := range s.runs {
		isFollowed := run.Node == "a" || !s.policy().PerHost
		switch {
		case run.Job != "j":
		case run.Outcome == history.Skipped:
			t.Firings.Skipped = append(t.Firings.Skipped, run)
		case run.IsPoll():
			t.Polls = append(t.Polls, run)
		case run.Outcome == "":
			t.Entry.RunningOn = append(t.Entry.RunningOn, api.RunningRun{
				ID: run.ID, Node: run.Node, StartedAt: api.At(run.StartedAt), Firing: api.At(run.Firing), Attempt: run.Attempt,
				Unreachable: run.Node == "b" && bIsSilent,
			})
			if isFollowed {
				t.Firings.Running = append(t.Firings.Running, *run)
			}
		default:
			t.Runs = append(t.Runs, run)
			t.Entry.LastRun = new(apirecord.Run(*run))
			if isFollowed {
				t.Firings.Ended = append(t.Firings.Ended, run)
			}
		}
	}
	return t
}

func (s *script) slotsBusy(now time.Time) []history.Span {
	var users []health.SlotUser
	for _, job := range s.config.Jobs {
		user := health.SlotUser{Definition: health.DefinitionOf(job)}
		for _, run := range slices.DeleteFunc(slices.Clone(s.runs), func(r *history.Run) bool { return r.Job != job.Name }) {
			user.Add(run, func(at time.Time) time.Time { return at }, now)
		}
		users = append(users, user)
	}
	return health.BusyPeriods(s.status.Job.Uses[0].Slots, users)
}

func (s *script) missesOf(job string) []history.Missed {
	return slices.DeleteFunc(slices.Clone(s.misses), func(m history.Missed) bool { return m.Job != job })
}

// evaluate adds the details only when they are asked for, as the agent does.
func (s *script) evaluate(now time.Time) health.Verdict {
	t := s.timeline()
	t.Ledgers = s.ledgers(now)
	for {
		switch verdict := health.Evaluate(s.policy(), t, now); verdict.Needs {
		case health.NeedsDetails:
			t.Details = new(s.details)
			t.Details.Misses, t.Details.SkipsOfAllHosts = t.Misses, s.details.Skips
			if len(s.status.Job.Uses) > 0 {
				t.Details.SlotsBusy = s.slotsBusy(now)
			}
		case health.NeedsLongestSuccess:
			t.Details.LongestSuccess = &s.archived
		default:
			return verdict
		}
	}
}

// evaluateLimits keeps the state of the sla between two evaluations, as the agent does.
func (s *script) evaluateLimits(now time.Time) {
	firings := s.timeline().Firings
	s.limits.Ended, s.limits.Running = firings.Ended, firings.Running
	s.limits.Job = s.status.Job
	s.limits.HasNewRuns, s.limits.Reachable = true, true
	s.limits.Dismissals = s.dismissals["a"]
	s.limits.Round = s.progress.OldestReady
	for _, name := range health.LimitsOf(s.status.Job) {
		s.limits.Records[name] = cmp.Or(s.limits.Records[name], history.Alarm{Check: name})
	}
	verdict := health.Evaluate(s.policy(), health.Timeline{Limits: &s.limits}, now)
	s.limits.State, s.status.Late = verdict.LimitState, nil
	for _, check := range verdict.Limits {
		s.limits.Records[check.Name] = check.After
		if check.State == health.Failing {
			s.status.Late = append(s.status.Late, check.Name)
		}
	}
}

// report prints the failing checks, and the unknown checks of the problems that are still open.
func (s *script) report(now time.Time, d *datadriven.TestData) string {
	s.evaluateLimits(now)
	verdict := s.evaluate(now)
	if justBefore := verdict.Next.Add(-1); justBefore.After(now) && !reflect.DeepEqual(s.evaluate(justBefore).Checks(), verdict.Checks()) {
		d.Fatalf(s.t, "the checks change before %v", verdict.Next)
	}
	var jobs, list health.List
	jobs.AddJob(verdict.Checks())
	list.SetJobs(&jobs)
	if d.HasArg("recovery") {
		return cmp.Or(list.LeftUndone(&health.Problem{Kind: api.ConditionFailing, Job: "j", Node: "a"}), "nothing is undone")
	}
	health.Silences{Active: s.silences}.Mark(list.Problems)

	var lines []string
	before := s.open
	s.open = make(map[string]string)
	for _, p := range list.Problems {
		s.open[p.Key] = p.Code
		lines = append(lines, describe(&p, d.HasArg("verbose")))
	}
	for _, key := range slices.Sorted(maps.Keys(before)) {
		if s.open[key] == "" && !list.IsResolved(key) {
			s.open[key] = before[key]
			lines = append(lines, "unknown: "+before[key])
		}
	}
	if c := verdict.Health().Condition(api.ConditionFailing); c != nil && c.Failures > 1 && d.HasArg("verbose") {
		lines = append(lines, fmt.Sprintf("  %d failures since %v", c.Failures, c.Since.Sub(midnight)))
	}
	for _, kind := range []string{api.ConditionWaiting, api.ConditionSkipped} {
		if remark := verdict.Health().Condition(kind); remark != nil {
			lines = append(lines, kind+": "+remark.Detail)
		}
	}
	text := cmp.Or(strings.Join(lines, "\n"), "passing")
	if d.HasArg("next") {
		text += " until " + verdict.Next.Sub(midnight).String()
	}
	return text
}

func describe(p *health.Problem, verbose bool) string {
	text := strings.TrimSuffix("failing: "+p.Code+" on "+p.Node, " on ")
	if p.Quiet() {
		text += " (not sent)"
	}
	if verbose {
		text += fmt.Sprintf("\n  %s\n  %s\n  sent after %v", p.Cause, p.Repair, p.Grace)
	}
	return text
}
