package ledger_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/repair"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/ledger"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// This file checks that the ledger, health and the plan agree on random histories.

const (
	histories = 90
	lastHour  = 70
)

// story is a random history of a chain. It remembers what has really been done, independently of the ledger.
type story struct {
	*script
	rand    *rand.Rand
	isDone  map[work]bool
	isMoot  map[work]bool // a person has dismissed it, passed over it or paused it
	firings []time.Time
}

type work struct {
	job    string
	firing time.Time
}

func forEachStory(t *testing.T, check func(*testing.T, *story)) {
	for seed := range uint64(histories) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { check(t, newStory(t, seed)) })
	}
}

func newStory(t *testing.T, seed uint64) *story {
	r := rand.New(rand.NewPCG(seed, 0))
	onMissed := []string{"skip", "run-all", "run-once"}[seed%3]
	jobs := "- {name: a, schedule: '@hourly', command: x, parameters: [{name: MODE, default: real}], onMissed: " + onMissed + "}\n"
	if seed%2 == 0 {
		jobs += "- {name: b, after: a, command: x}\n- {name: c, after: b, command: x}\n- {name: tidy, after: a, command: x, triggerRule: all_done}\n"
	}
	s := &story{script: newScript(t, jobs), rand: r, isDone: make(map[work]bool), isMoot: make(map[work]bool)}
	if onMissed == "run-all" {
		s.chain.Mark.From = midnight
	}
	for hour := 1; hour <= lastHour; hour++ {
		s.now = midnight.Add(time.Duration(hour) * time.Hour)
		if length := 1 + r.IntN(5); r.IntN(12) == 0 && hour+length <= lastHour {
			s.skipHours(length)
			hour += length - 1
		} else {
			s.firings = append(s.firings, s.now)
			s.runRound(s.now, s.chain.Jobs[:1], nil, time.Time{}, 4)
		}
		if s.now = s.now.Add(10 * time.Minute); r.IntN(4) == 0 {
			s.intervene()
		}
		if !s.chain.Mark.IsZero() && r.IntN(6) == 0 {
			s.chain.Mark = s.ledger().NextMark(s.now)
		}
	}
	if r.IntN(4) == 0 { // An edit adds firings to the schedule.
		s.chain.Jobs[0].Schedule, _ = schedule.Parse("*/30 * * * *", schedule.DayMatchAnd) // The constant is valid.
	}
	s.now = s.now.Add(10 * time.Minute)
	return s
}

// skipHours records an outage or a pause as one range.
func (s *story) skipHours(length int) {
	first, j, isPause := s.now, s.chain.Jobs[0], s.rand.IntN(4) == 0
	for i := range length {
		s.now = first.Add(time.Duration(i) * time.Hour)
		s.firings = append(s.firings, s.now)
		s.setMoot(s.chain.Jobs, s.now, isPause)
	}
	var count int64
	if length == 1 {
		first = time.Time{}
	} else {
		count = int64(length)
	}
	if isPause {
		j.Skips = append(j.Skips, scheduler.Skip{First: first, Firing: s.now, Count: count, Code: scheduler.CodePaused})
	} else {
		j.Misses = append(j.Misses, &history.Missed{Node: "a", First: first, Firing: s.now, Count: count, At: s.now, Code: scheduler.CodeDown, Reason: "down"})
	}
}

func (s *story) setMoot(jobs []*ledger.Job, firing time.Time, isMoot bool) {
	for _, j := range jobs {
		s.isMoot[work{j.Name, firing}] = s.isMoot[work{j.Name, firing}] || isMoot
	}
}

// addRun records a run that takes a second.
func (s *story) addRun(j *ledger.Job, firing, repeatedAt time.Time, outcome history.Outcome) *history.Run {
	run := &history.Run{
		ID: fmt.Sprint(j.Name, len(j.Runs)), Job: j.Name, Node: "a", Firing: firing, RepeatedAt: repeatedAt, Attempt: 1, Outcome: outcome,
		StartedAt: s.now, FinishedAt: s.now.Add(time.Second),
	}
	s.now, j.Runs = run.FinishedAt.Add(time.Second), append(j.Runs, run)
	return run
}

// runRound runs some jobs and the steps after them, as the core does. One in failsOneIn runs is unsuccessful, or none if that is 0.
func (s *story) runRound(firing time.Time, firsts []*ledger.Job, kept []string, repeatedAt time.Time, failsOneIn int) {
	hasSucceeded := make(map[string]bool) // for the jobs of this pass
	for _, j := range s.chain.Jobs {
		before, follows := hasSucceeded[cmp.Or(j.After...)]
		switch w := (work{j.Name, firing}); {
		case !slices.Contains(firsts, j) && (!follows || slices.Contains(kept, j.Name)):
		case follows && !before && j.TriggerRule != jobspec.AllDone:
			hasSucceeded[j.Name] = false
			j.Skips = append(j.Skips, scheduler.Skip{Firing: firing, Node: "a", Code: scheduler.CodeUpstream, Blocked: true, RepeatedAt: repeatedAt})
		default:
			require.False(s.t, s.isDone[w], "%s at %v is done, and should not start again", j.Name, clock(firing))
			outcome := history.Success
			if failsOneIn > 0 && s.rand.IntN(failsOneIn) == 0 {
				outcome = []history.Outcome{history.Failure, history.Failure, history.Lost}[s.rand.IntN(3)]
			}
			s.addRun(j, firing, repeatedAt, outcome)
			hasSucceeded[j.Name], s.isDone[w] = outcome == history.Success, outcome == history.Success
		}
	}
}

// intervene does one of the things that people do.
func (s *story) intervene() {
	firing, first := s.firings[s.rand.IntN(len(s.firings))], s.chain.Jobs[0]
	switch s.rand.IntN(4) {
	case 0:
		s.repair(history.Span{First: firing, Last: firing}, repair.Options{Lost: true}, 3)
	case 1:
		s.dismiss(history.Span{First: firing, Last: firing})
	case 2:
		s.addRun(s.chain.Jobs[s.rand.IntN(len(s.chain.Jobs))], time.Time{}, time.Time{}, history.Success)
	case 3:
		if slices.ContainsFunc(first.Runs, func(r *history.Run) bool { return r.Firing.Equal(firing) }) {
			s.runTrial(firing)
		}
	}
}

// runTrial repeats a round with a different value, which the steps receive. Half of the trials lack the flag, as in version 0.12.
func (s *story) runTrial(firing time.Time) {
	repeatedAt, hasFlag, dry := s.now, s.rand.IntN(2) == 0, map[string]string{"MODE": "dry"}
	for _, j := range s.chain.Jobs {
		run := s.addRun(j, firing, repeatedAt, history.Success)
		if run.Trial, run.Values = hasFlag, (&history.RunValues{Set: dry}); j.IsStep() {
			run.Values = &history.RunValues{Received: dry}
		}
	}
}

func (s *story) planFor(period history.Span, o repair.Options) api.RepairPlan {
	s.chain.Period, s.chain.Now = history.Span{First: period.First, Last: cmp.Or(period.Last, s.now)}, s.now
	return repair.Plan(&s.chain, o)
}

func (s *story) jobsNamed(names []string) []*ledger.Job {
	return slices.DeleteFunc(slices.Clone(s.chain.Jobs), func(j *ledger.Job) bool { return !slices.Contains(names, j.Name) })
}

func (s *story) repair(period history.Span, o repair.Options, failsOneIn int) {
	for _, w := range s.planFor(period, o).Work {
		for _, f := range w.Firings {
			condition, _ := repair.ParseFingerprint(f.Fingerprint)
			s.runRound(f.Firing.Time, s.jobsNamed(w.Steps), condition.Done, s.now, failsOneIn)
		}
	}
}

func (s *story) dismiss(period history.Span) {
	for _, d := range s.planFor(period, repair.Options{}).Dismissals {
		for _, j := range s.chain.Jobs {
			j.Dismissals = append(j.Dismissals, history.Dismissal{First: d.First.Time, Last: d.Last.Time, UpTo: d.UpTo.Time, Manual: d.Manual})
		}
		for _, firing := range s.firings {
			s.setMoot(s.chain.Jobs, firing, !firing.Before(d.First.Time) && !firing.After(d.Last.Time))
		}
	}
}

func (s *story) ledger() *ledger.Ledger {
	s.chain.Period, s.chain.Now = history.Span{}, s.now
	return ledger.Read(&s.chain.Chain)
}

// status returns the conditions that status shows, and the period of a plain repair.
func (s *story) status() (conditions []api.Condition, period history.Span) {
	l := s.ledger()
	for _, j := range s.chain.Jobs {
		policy := health.Policy{Definition: health.DefinitionOf(j.Job), Chained: len(s.chain.Jobs) > 1, PerHost: true}
		verdict := health.Evaluate(policy, health.Timeline{
			Entry: &api.Job{Name: j.Name}, Status: &scheduler.JobStatus{Job: j.Job}, Runs: j.Runs, Ledgers: [][]*ledger.Entry{l.Of(j.Name)},
			Placement: health.Placement{Self: "a", Alone: true, Places: []health.Place{{Name: "a"}}}, Details: new(health.Details),
		}, s.now)
		conditions = append(conditions, verdict.Health().Conditions...)
		if undone, isOpen := verdict.Undone()[""]; isOpen {
			period.First = slices.MinFunc([]time.Time{undone.First, cmp.Or(period.First, undone.First)}, time.Time.Compare)
			period.Last = slices.MaxFunc([]time.Time{undone.Last, period.Last}, time.Time.Compare)
		}
	}
	return conditions, period
}

func TestStatusReportsUndoneWorkExactlyIfAPlainRepairListsSome(t *testing.T) {
	forEachStory(t, func(t *testing.T, s *story) {
		conditions, period := s.status()
		isListed := func(w api.RepairWork) bool { return w.State != api.RepairNeedsPaused }
		all := s.planFor(history.Span{First: midnight}, repair.Options{OnlyProblems: true})
		require.Equal(t, len(conditions) > 0, slices.ContainsFunc(all.Work, isListed), "conditions: %+v\nplan: %s", conditions, describe(&all, false))
		if len(conditions) > 0 {
			plain := s.planFor(period, repair.Options{OnlyProblems: true})
			all.Work, plain.Work = slices.DeleteFunc(all.Work, func(w api.RepairWork) bool { return !isListed(w) }), slices.DeleteFunc(plain.Work, func(w api.RepairWork) bool { return !isListed(w) })
			all.Dismissed, plain.Dismissed = false, false
			assert.Equal(t, describe(&all, true), describe(&plain, true), "the plan for the period of the problems")
		}
	})
}

// follow does what a remedy says. runRound fails the test if that repeats work which is done.
func (s *story) follow(r *api.Remedy) {
	switch period := (history.Span{First: r.From.Time, Last: r.To.Time}); r.Action {
	case api.RemedyRepair:
		s.repair(period, repair.Options{Lost: r.Lost}, 0)
	case api.RemedyDismiss:
		s.dismiss(period)
	case api.RemedyRetry:
		from := s.jobsNamed(r.Steps)
		s.setMoot(s.chain.Jobs[:slices.Index(s.chain.Jobs, from[0])], r.At.Time, true)
		s.runRound(r.At.Time, from, nil, s.now, 0)
	default:
		s.t.Fatalf("unexpected remedy %+v", r)
	}
}

func TestAdviceEndsTheProblemsAndRepeatsNothingThatIsDone(t *testing.T) {
	forEachStory(t, func(t *testing.T, s *story) {
		followed := make(map[string]bool)
		for conditions, _ := s.status(); len(conditions) > 0; conditions, _ = s.status() {
			c := conditions[0]
			if c.Remedy.Is(api.RemedyHistory) { // The failure of a later run has the advice.
				c = conditions[slices.IndexFunc(conditions, func(c api.Condition) bool { return !c.Remedy.Is(api.RemedyHistory) })]
			}
			require.False(t, followed[c.Command], "this advice has not helped: %+v", c)
			followed[c.Command] = true
			s.follow(c.Remedy)
		}
		if s.chain.Mark.IsZero() {
			return
		}
		for _, firing := range s.firings {
			for _, j := range s.chain.Jobs {
				w := work{j.Name, firing}
				assert.True(t, s.isDone[w] || s.isMoot[w], "all is well, but %s at %s is undone", j.Name, clock(firing))
			}
		}
	})
}

// standings returns the standing of each job for each firing.
func (s *story) standings() map[work]ledger.Standing {
	l, all := s.ledger(), make(map[work]ledger.Standing)
	for _, firing := range s.firings {
		for _, e := range l.At(firing).Entries {
			all[work{e.Job.Name, firing}] = e.Standing
			assert.Equal(s.t, s.isDone[work{e.Job.Name, firing}], e.Standing == ledger.Done, "whether %s at %s is done", e.Job.Name, clock(firing))
		}
	}
	return all
}

func TestRepairOrDismissalChangesNoOtherFiring(t *testing.T) {
	forEachStory(t, func(t *testing.T, s *story) {
		for range 3 {
			before, firing := s.standings(), s.firings[s.rand.IntN(len(s.firings))]
			if period := (history.Span{First: firing, Last: firing}); s.rand.IntN(2) == 0 {
				s.dismiss(period)
			} else {
				s.repair(period, repair.Options{Lost: true}, 3)
			}
			for w, standing := range s.standings() {
				isMadeGood := s.chain.Jobs[0].OnlyNewestFiringMatters() && w.firing.Before(firing) && standing == ledger.NotNeeded
				if !w.firing.Equal(firing) && !isMadeGood {
					assert.Equal(t, before[w], standing, "%s at %s, after the change of %s", w.job, clock(w.firing), clock(firing))
				}
			}
		}
	})
}

// An agent reads a long outage once, and then keeps only a summary of it.
func TestSummaryKeepsTheProblems(t *testing.T) {
	problemsOf := func(l *ledger.Ledger, job string) (tally ledger.Tally) {
		for _, e := range l.Of(job) {
			if e.IsProblem {
				tally.Add(e)
			}
		}
		return tally
	}
	forEachStory(t, func(t *testing.T, s *story) {
		whole, cut := s.ledger(), s.firings[s.rand.IntN(len(s.firings))]
		earlier, later := s.chain.Clone(), s.chain.Clone()
		earlier.Period.First, earlier.Period.Last, later.Period.First = whole.Reach(), cut.Add(-time.Nanosecond), cut
		summarized := ledger.Read(earlier)
		for _, j := range later.Jobs {
			j.Earlier = summarized.Summary(j.Name)
		}
		for _, j := range later.Jobs {
			assert.Equal(t, problemsOf(whole, j.Name), problemsOf(ledger.Read(later), j.Name), "the problems of %s", j.Name)
		}
	})
}

// problems returns the firings that are a problem for some job.
func (s *story) problems() (firings []time.Time) {
	for _, r := range s.ledger().Rounds {
		if r.Has(func(e *ledger.Entry) bool { return e.IsProblem }) {
			firings = slices.AppendSeq(firings, r.All)
		}
	}
	return firings
}

func forEachMarkedStory(t *testing.T, check func(*testing.T, *story)) {
	forEachStory(t, func(t *testing.T, s *story) {
		if !s.chain.Mark.IsZero() {
			s.chain.Jobs[0].Schedule, _ = schedule.Parse("@hourly", schedule.DayMatchAnd) // The constant is valid.
			check(t, s)
		}
	})
}

func TestMarkKeepsTheProblemsThroughRetention(t *testing.T) {
	forEachMarkedStory(t, func(t *testing.T, s *story) {
		want := s.problems()
		s.chain.Mark = s.ledger().NextMark(s.now)
		assert.Equal(t, want, s.problems(), "problems with the new mark")

		isOld := func(firing time.Time) bool { return firing.Before(midnight.Add(lastHour / 2 * time.Hour)) }
		for _, j := range s.chain.Jobs {
			j.Runs = slices.DeleteFunc(j.Runs, func(run *history.Run) bool { return isOld(run.Firing) })
			j.Misses = slices.DeleteFunc(j.Misses, func(m *history.Missed) bool { return isOld(m.Firing) })
			j.Skips = slices.DeleteFunc(j.Skips, func(skip scheduler.Skip) bool { return isOld(skip.Firing) })
		}
		assert.Equal(t, want, s.problems(), "problems without the older records")
	})
}

func TestNewFirstStepHidesNoProblem(t *testing.T) {
	forEachMarkedStory(t, func(t *testing.T, s *story) {
		s.chain.Mark = s.ledger().NextMark(s.now)
		want, former := s.problems(), s.chain.Jobs[0]
		first := *former.Job
		first.Name, former.After = "prepare", []string{"prepare"}
		s.chain.Jobs = slices.Insert(s.chain.Jobs, 0, &ledger.Job{Job: &first})
		assert.Equal(t, want, s.problems(), "problems")
	})
}

// The hooks, sla and the metrics follow Results, so it must name the newest firing however the runs overlap.
func TestLatestResultIsThatOfTheNewestFiring(t *testing.T) {
	forEachStory(t, func(t *testing.T, s *story) {
		j := s.chain.Jobs[0]
		runs := slices.DeleteFunc(slices.Clone(j.Runs), func(run *history.Run) bool { return run.Firing.IsZero() })
		s.rand.Shuffle(len(runs), func(a, b int) { runs[a], runs[b] = runs[b], runs[a] })
		for i, run := range runs {
			run.FinishedAt = s.now.Add(time.Duration(i) * time.Second)
		}
		newest := slices.MaxFunc(runs, func(a, b *history.Run) int { return a.Firing.Compare(b.Firing) })
		results := ledger.Results(j.Job, runs)
		assert.Equal(t, s.ledger().At(newest.Firing).Entries[0].Run, results[len(results)-1], "latest result")
	})
}

func TestMarkIsBounded(t *testing.T) {
	s := newScript(t, "- {name: a, schedule: '@hourly', command: x, onMissed: run-all}\n")
	for hour := 1; hour < 100; hour += 2 {
		s.apply(strings.Fields(fmt.Sprintf("a failure %dh", hour)))
	}
	s.apply([]string{"mark"})
	assert.LessOrEqual(t, len(s.chain.Mark.Problems), ledger.MaxRanges, "ranges")
	assert.EqualValues(t, 50, s.chain.Mark.Count(), "listed firings")
}
