//go:build unix

package agentsim

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// TestValuesSurviveFaults gives a chain that polls and passes values on random faults, and repeats each round that stops.
// A step must get exactly the value of its own round's last attempt, and each round must get done.
func TestValuesSurviveFaults(t *testing.T) {
	const faultsEnd = 5 * time.Minute
	for _, seed := range testutil.Seeds(1) {
		for _, p := range places {
			t.Run(fmt.Sprint(p.name, "-", seed), func(t *testing.T) {
				if p.size > 1 {
					testutil.Long(t, "a cluster takes seconds")
				}
				p.scripted = true
				play(t, p.setup, seed, func(w *world) {
					f := newFleet(w, p)
					f.jobs = f.pipelineJobs()
					w.behave = func(attempt) (milliseconds, failsOneIn uint32) { return 1500, f.failsSometimes() }
					f.form()
					w.repeat(faultsEnd, time.Minute, f.longFault)
					w.repeat(faultsEnd+5*time.Minute, 10*time.Second, f.repairPipeline)
					w.after(faultsEnd+6*time.Minute, f.checkPipeline)
				})
			})
		}
	}
}

// failsSometimes lets every third run fail, whatever its round and attempt are.
func (f *fleet) failsSometimes() (oneIn uint32) {
	f.locked(func() {
		if len(f.processes)%3 == 0 {
			oneIn = 1
		}
	})
	return oneIn
}

// pipelineJobs returns a chain that fires for some minutes. In a cluster, its second job runs on a different node.
func (f *fleet) pipelineJobs() []object {
	from := func(sources ...string) (parameters []object) {
		for _, source := range sources {
			parameters = append(parameters, object{"name": valuePrefix + source, "from": source})
		}
		return parameters
	}
	await := object{"name": judge.AwaitJob, "schedule": "*/20 1-5 * * * * *", "poll": object{"every": 2, "for": 10}}
	load := object{
		"name": judge.LoadJob, "after": judge.AwaitJob, "parameters": from(judge.AwaitJob),
		"onFailure": object{"retry": object{"maximumRetries": 1, "initialDelay": 1}},
	}
	announce := object{"name": judge.AnnounceJob, "after": judge.LoadJob, "parameters": from(judge.AwaitJob, judge.LoadJob)}
	jobs := []object{await, load, announce}
	for _, j := range jobs {
		j["command"] = "0"
		if f.spare != nil {
			j["nodes"] = []string{sharedTag}
		}
	}
	if f.spare != nil && !f.victim.confined { // A confined worker gets a chain only if all of its jobs select the worker.
		load["nodes"] = []string{safeTag}
	}
	return jobs
}

// pipelineRuns describes the processes as the outside checker does.
func (f *fleet) pipelineRuns() (runs []judge.Run) {
	for _, p := range f.startsSince(0) {
		r := judge.Run{Job: p.job, Node: p.on.name, ID: p.id, Firing: p.firing, Attempt: p.number, Start: p.result.StartedAt, Received: p.received}
		if p.hasSucceeded() {
			r.End = p.result.FinishedAt
		}
		runs = append(runs, r)
	}
	return runs
}

// repairPipeline does what "chain retry" does for each round that has stopped. It often repeats an earlier job too.
func (f *fleet) repairPipeline() {
	n := pick(f.world, f.voters()...)
	if !n.up() {
		return
	}
	for _, first := range judge.UnfinishedRounds(f.pipelineRuns()) {
		at := first.Firing.UTC().Format(time.RFC3339)
		var round api.Chain
		_ = n.running.call(http.MethodGet, "/jobs/"+first.Job+"/chain?at="+at, nil, &round) // after an error it has no steps
		i := slices.IndexFunc(round.Steps, func(s api.Step) bool { return s.State != api.StepSucceeded })
		if i >= 0 && slices.Contains([]string{api.StepFailed, api.StepLost, api.StepMissed}, round.Steps[i].State) {
			job := round.Steps[pick(f.world, i, i, max(0, i-1))].Name
			f.post("/jobs/"+job+"/firings/"+at+"/start?again=true", nil)
		}
	}
}

func (f *fleet) checkPipeline() {
	runs := f.pipelineRuns()
	assert.NotEmpty(f.t, runs, "runs")
	assert.Empty(f.t, judge.WrongValues(runs), "steps with a wrong value")
	assert.Empty(f.t, judge.UnfinishedRounds(runs), "rounds that did not get done")
}

// startPolling makes j the only job. It fires once, and is never ready. It returns once the first polls have ended.
func (f *fleet) startPolling(keys object) {
	f.setFile("health.yaml", object{"health": object{"minGrace": "1m"}})
	f.setOnlyJob(edited(object{
		"schedule": "3 * * * *", "command": "4000 1", "poll": object{"every": "10s", "for": "5m"},
		"onFailure": hook(), "onPermanentFailure": hook(),
	}, keys))
	sleep(90 * time.Second)
}

// reportedHooks returns the hooks of all reports about failures and problems.
func (f *fleet) reportedHooks() (hooks []string) {
	for _, r := range f.received("onFailure", "onPermanentFailure", "onProblem") {
		hooks = append(hooks, r.Hook)
	}
	return hooks
}

func TestOnlyTheEndOfPollingIsReported(t *testing.T) {
	inPlaces(t, "single voter lease", func(f *fleet) {
		f.startPolling(nil)
		for polls := f.startsSince(0); len(f.startsSince(0)) == len(polls); {
			sleep(time.Second)
		}
		f.victim.crash(false) // during a poll
		f.victim.start()
		sleep(4 * time.Minute)
		assert.Empty(f.t, f.reportedHooks(), "reports while the job polls")
		job := get[api.Job](f.victim, "/jobs/j?scope=cluster")
		require.Len(f.t, job.Health.Conditions, 1, "conditions")
		assert.Equal(f.t, api.ConditionWaiting, job.Health.Conditions[0].Kind, "condition")
		assert.Empty(f.t, get[api.RunPage](f.victim, "/runs?job=j&status=failure,lost").Runs, "failed and lost runs")
		assert.Empty(f.t, get[api.RunTotals](f.victim, "/runs/totals?job=j").Totals, "totals")
		assert.NotRegexp(f.t, `(runs|failures|retries)_total{job_name="j".* [1-9]`, get[plainText](f.victim, "/metrics"), "metrics")

		sleep(5 * time.Minute)
		assert.ElementsMatch(f.t, []string{"onFailure", "onPermanentFailure", "onProblem"}, f.reportedHooks(), "reports after the last poll")
	})
}

func TestNewerFiringThatEndsThePollingIsReported(t *testing.T) {
	inPlaces(t, "single", func(f *fleet) {
		f.startPolling(object{"schedule": "3,5 * * * *"})
		assert.Empty(f.t, f.reportedHooks(), "reports while the job polls")
		sleep(2 * time.Minute)
		assert.ElementsMatch(f.t, []string{"onFailure", "onPermanentFailure", "onProblem"}, f.reportedHooks(), "reports after the newer firing")
	})
}

func TestNewerFiringEndsThePollingOfACrashedNode(t *testing.T) {
	inPlaces(t, "voter lease", func(f *fleet) {
		f.startPolling(object{"schedule": "3,5 * * * *"})
		for polls := f.startsSince(0); len(f.startsSince(0)) == len(polls); {
			sleep(time.Second)
		}
		f.victim.crash(false) // during a poll
		sleep(2 * time.Minute)
		f.victim.start()
		sleep(time.Minute)

		ended := get[api.RunPage](f.victim, "/runs?job=j&status=cancelled").Runs
		require.Len(f.t, ended, 1, "records of the end of the polling")
		assert.Equal(f.t, 3, ended[0].Run.Firing.Minute(), "minute of the firing")
		assert.Contains(f.t, f.reportedHooks(), "onPermanentFailure", "reports")
	})
}
