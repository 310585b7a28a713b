package scheduler

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// reshaping is a run of one agent whose jobs keep moving between chains, while they have backlogs and retries.
type reshaping struct {
	*harness
	rand   *rand.Rand
	store  *sharedStore // nil without election
	order  []string     // a job can follow those before it
	jobs   map[string]*jobspec.Job
	unit   time.Duration
	period time.Duration // of all schedules: two or three units
	policy election.Policy
	again  map[string]bool        // the job and firing of steps that a backfill may repeat
	starts []start                // of earlier agents
	due    map[string][]time.Time // the firings that a job had as a first job
}

// However reloads and restarts regroup the jobs, no attempt runs twice, and each firing of a first job has a record.
func TestRandomRegrouping(t *testing.T) {
	for i, seed := range testutil.Seeds(20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			if i >= 4 { // four consecutive seeds cover each combination of store and unit
				testutil.Costly(t)
			}
			synctest.Test(t, func(t *testing.T) {
				r := &reshaping{rand: rand.New(rand.NewPCG(seed, 0)), order: []string{"a", "b", "c", "d"}, jobs: map[string]*jobspec.Job{}, due: map[string][]time.Time{}}
				if seed%2 == 1 {
					r.store = newSharedStore()
				}
				recorded := seed%4 < 2
				if r.unit = time.Minute; recorded { // with the short one, backlogs reach back further than the history
					r.unit = 5 * time.Minute
				}
				r.run(t)
				if r.checkStarts(); recorded {
					r.checkRecords()
				}
			})
		})
	}
}

func (r *reshaping) run(t *testing.T) {
	r.rand.Shuffle(len(r.order), func(i, k int) { r.order[i], r.order[k] = r.order[k], r.order[i] })
	r.period, r.policy, r.again = 2*r.unit, election.Leader, map[string]bool{}
	for i := range r.order {
		r.edit(t, i)
	}
	db, end := history.NewMemory(), time.Now().Add(5*time.Hour)
	r.boot(t, db, end)
	for time.Now().Before(end) {
		r.pass(time.Duration(1+r.rand.IntN(2400))*time.Second + time.Millisecond)
		switch r.rand.IntN(4) {
		case 0:
			r.stop()
			t.Log(time.Now(), "stopped")
			r.starts = append(r.starts, r.runner.all()...)
			r.pass(time.Duration(r.rand.IntN(2400)) * time.Second)
			r.change(t)
			r.boot(t, db, end)
		case 1:
			r.backfill()
		default:
			r.change(t)
			r.Apply(r.plan())
		}
	}
	wait(time.Hour)
}

// change edits one job, or the schedule or the policy of all.
func (r *reshaping) change(t *testing.T) {
	switch r.rand.IntN(6) {
	case 0:
		r.period = 5*r.unit - r.period
	case 1:
		r.policy = []election.Policy{election.Leader, election.PreferLeader, election.EveryNode}[r.rand.IntN(3)]
	default:
		r.edit(t, r.rand.IntN(len(r.order)))
	}
	t.Log(time.Now(), "EDIT", r.period, r.policy)
}

// backfill asks for a recent firing of a job, which may have run.
func (r *reshaping) backfill() {
	i, at := r.rand.IntN(len(r.order)), time.Now().Truncate(r.period).Add(-time.Duration(r.rand.IntN(5+60*r.rand.IntN(2)))*r.period)
	_, err := r.StartFiring(r.t.Context(), r.order[i], at, false, StartOptions{})
	r.t.Log(time.Now(), "BACKFILL", r.order[i], at, err)
	for _, later := range r.order[i+1:] {
		r.again[later+at.UTC().Format(time.RFC3339)] = true
	}
}

// edit gives a job a new definition.
func (r *reshaping) edit(t *testing.T, i int) {
	j := testJob(t, r.order[i], "*/10 * * * *", leader)
	for _, before := range r.order[:i] {
		if r.rand.IntN(3) == 0 {
			after(append(j.After, before)...)(j)
		}
	}
	for _, change := range []func(*jobspec.Job){uses("db", 1), retries(1, 4*time.Minute, 4*time.Minute)} {
		if r.rand.IntN(3) == 0 {
			change(j)
		}
	}
	if !j.IsStep() {
		j.OnMissed = []jobspec.OnMissed{jobspec.MissedSkip, jobspec.MissedRunOnce, jobspec.MissedRunAll, jobspec.MissedRunAll}[r.rand.IntN(4)]
		j.ConcurrencyPolicy = []jobspec.ConcurrencyPolicy{jobspec.Allow, jobspec.Allow, jobspec.Forbid, jobspec.Replace}[r.rand.IntN(4)]
	}
	t.Log(time.Now(), "EDIT", j.Name, j.After, j.Uses, j.Retry.Maximum, j.OnMissed, j.ConcurrencyPolicy)
	r.jobs[j.Name] = j
}

func (r *reshaping) plan() Plan {
	plan := Plan{Elect: r.store != nil}
	for _, name := range r.order {
		j, like := *r.jobs[name], testJob(r.t, name, fmt.Sprintf("*/%.0f * * * *", r.period.Minutes()))
		j.Schedule, j.ScheduleText, j.ClusterPolicy = like.Schedule, like.ScheduleText, r.policy
		plan.Jobs = append(plan.Jobs, &j)
	}
	return plan
}

// boot starts an agent. Its runs take long and may fail, until the end.
func (r *reshaping) boot(t *testing.T, db *history.DB, end time.Time) {
	r.harness = newHarness(t, me, db)
	r.durable = true
	salt := r.rand.Uint64()
	r.runner.behave = func(job string, n int) behaviour {
		if dice := rand.New(rand.NewPCG(salt, uint64(job[0])<<32+uint64(n))); time.Now().Before(end) {
			return behaviour{lasts: time.Duration(dice.IntN(3)*dice.IntN(500)) * time.Second, code: dice.IntN(5) / 4}
		}
		return behaviour{}
	}
	var c Coordinator
	if r.store != nil {
		c = r.store.connect(leading())
	}
	r.begin(r.store != nil, c, r.plan().Jobs...)
}

// pass lets time pass, and notes the firings in it.
func (r *reshaping) pass(d time.Duration) {
	from := time.Now()
	wait(d)
	for at := from.Truncate(r.period).Add(r.period); !at.After(time.Now()); at = at.Add(r.period) {
		for name, j := range r.jobs {
			if !j.IsStep() {
				r.due[name] = append(r.due[name], at)
			}
		}
	}
}

func (r *reshaping) checkStarts() {
	seen := make(map[[3]string]bool)
	for _, s := range append(r.starts, r.runner.all()...) {
		if key := [3]string{s.job, s.firing, s.attempt}; seen[key] && !r.again[s.job+s.firing] {
			r.t.Errorf("ran twice: %v", key)
		} else {
			seen[key] = true
		}
	}
}

func (r *reshaping) checkRecords() {
	records := r.history.Records()
	for job, firings := range r.due {
		for _, at := range firings {
			if !slices.ContainsFunc(records, func(record history.Record) bool { return accountsFor(record, job, at) }) {
				r.t.Errorf("no record: %s at %v", job, at)
			}
		}
	}
}

// accountsFor reports whether a record says what became of a firing.
func accountsFor(r history.Record, job string, at time.Time) bool {
	var skip Skip
	switch {
	case r.Run != nil:
		return r.Run.Job == job && r.Run.Firing.Equal(at)
	case r.Missed != nil:
		return r.Missed.Job == job && r.Missed.Covers(at)
	case r.Annotation.Kind != SkipKind || r.Annotation.Job != job || json.Unmarshal(r.Annotation.Data, &skip) != nil:
		return false
	}
	return r.Annotation.At.Equal(at) || !skip.First.IsZero() && !at.Before(skip.First) && at.Before(r.Annotation.At)
}
