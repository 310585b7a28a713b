//go:build unix

package agentsim

import (
	"maps"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const (
	hangs = "4000000000" // milliseconds, or 46 days
	daily = "5 1 * * *"  // five minutes after a simulation begins
	day   = 24 * time.Hour
)

// life is one start of a single agent with onProblem and the job j. It begins with the files in data, and leaves its own
// there. Each life begins at the same time plus clockAt, so a later life can have an earlier clock.
func life(t *testing.T, data string, clockAt time.Duration, job object, script func(*fleet, *node)) {
	play(t, setup{size: 1, scripted: true}, 1, func(w *world) {
		n := w.nodes[0]
		sleep(clockAt)
		testutil.Must(w.t, os.CopyFS(n.dataDir(), os.DirFS(data)))
		testutil.Must(w.t, os.Chmod(n.dataDir(), 0o700))
		job["name"] = "j"
		n.write("jobs.yaml", object{"jobs": []object{job}})
		n.write("problems.yaml", object{"onProblem": hook()})
		n.start()
		script(&fleet{world: w, hosts: w.nodes, victim: n}, n)
		n.running.agent.CancelRunning()
		n.shutDown()
		testutil.Must(w.t, os.RemoveAll(data))
		testutil.Must(w.t, os.CopyFS(data, os.DirFS(n.dataDir())))
	})
}

// edited returns a copy of a job with some keys replaced.
func edited(job, keys object) object {
	job = maps.Clone(job)
	maps.Copy(job, keys)
	return job
}

// setFile gives all hosts a file.
func (f *fleet) setFile(name string, content object) {
	for _, n := range f.hosts {
		n.write(name, content)
		testutil.Must(f.t, n.reload())
	}
}

func TestJobWithoutSuccessIsOverdue(t *testing.T) {
	testutil.Costly(t)
	for name, c := range map[string]struct {
		keys  object
		grace time.Duration
	}{
		"hanging":            {object{}, 15 * time.Minute},
		"Forbid":             {object{"concurrencyPolicy": "Forbid"}, 15 * time.Minute},
		"Replace":            {object{"concurrencyPolicy": "Replace"}, 15 * time.Minute},
		"catching up":        {object{"concurrencyPolicy": "Forbid", "onMissed": "run-once"}, 15 * time.Minute},
		"time limit":         {object{"concurrencyPolicy": "Replace", "executionTimeout": "30m"}, 30 * time.Minute},
		"maxRuntime":         {object{"concurrencyPolicy": "Replace", "sla": object{"maxRuntimeSeconds": 1800}}, 30 * time.Minute},
		"tolerated failures": {object{"sla": object{"maxConsecutiveFailures": 3}}, 15 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			job := edited(object{"schedule": "*/5 * * * *", "command": "1000"}, c.keys)
			life(t, t.TempDir(), 0, job, func(f *fleet, n *node) {
				sleep(9 * time.Minute)
				f.setOnlyJob(edited(job, object{"command": hangs}))
				f.expectOpen(c.grace)
				f.expectOpen(2*time.Minute, "no-success a j")
				f.setOnlyJob(job)
				n.mustPost("/jobs/j/cancel", nil)
				f.expectOpen(2*time.Minute, "no-success a j")
				f.expectOpen(3 * time.Minute)
			})
		})
	}
}

func TestOverdueJobsOfOtherHosts(t *testing.T) {
	for _, policy := range []string{leader, everyNode} {
		t.Run(policy, func(t *testing.T) {
			inPlaces(t, "confined lease", func(f *fleet) {
				for _, n := range f.voters() { // The setting of the node that answers applies.
					n.write("health.yaml", object{"health": object{"minGrace": "3m"}})
				}
				job := object{"schedule": everyMinute, "command": "0", "clusterPolicy": policy, "nodes": []string{ownTag}}
				f.setOnlyJob(job)
				sleep(time.Minute)
				f.setOnlyJob(edited(job, object{"command": hangs}))
				f.expectOpen(3 * time.Minute)
				f.expectOpen(100*time.Second, "no-success a j")
				f.setOnlyJob(job)
				f.expectOpen(90*time.Second, "long-run a j") // The earlier runs still hang.
				f.victim.mustPost("/jobs/j/cancel", nil)
				f.expectOpen(time.Minute)
			})
		})
	}
}

func TestStepsAndWaitingJobsBecomeOverdue(t *testing.T) {
	first := object{"name": "j", "schedule": "*/10 * * * *", "command": "300000"}
	step := object{"name": "step", "after": []string{"j"}, "command": "0", "uses": []string{"db"}}
	waits := object{"name": "waits", "schedule": "6/10 * * * *", "command": "0", "uses": []string{"db"}}
	last := object{"name": "last", "after": []string{"step"}, "command": "0"}
	for name, c := range map[string]struct {
		keys object
		want []string
	}{
		"hanging":         {object{"command": hangs}, []string{"no-success a step last", "no-success a waits"}},
		"endless retries": {object{"command": failsSoon, "onFailure": retries(-1, 30)}, []string{"failure a step last"}},
	} {
		t.Run(name, func(t *testing.T) {
			life(t, t.TempDir(), time.Second, first, func(f *fleet, n *node) {
				f.setFile("jobs.yaml", object{"limits": object{"db": 1}, "jobs": []object{first, step, last, waits}})
				sleep(19 * time.Minute)
				f.setFile("jobs.yaml", object{"limits": object{"db": 1}, "jobs": []object{first, edited(step, c.keys), last, waits}})
				sleep(20 * time.Minute) // The step has been ready for 14 minutes.
				f.expectNoMessage()
				f.expectOpen(3*time.Minute, c.want...)
			})
		})
	}
}

func TestIntendedGapsAreNotOverdue(t *testing.T) {
	testutil.Costly(t)
	job := object{"schedule": "*/10 * * * *", "command": "120000", "concurrencyPolicy": "Forbid"}
	change := func(keys object) func(*fleet, *node) {
		return func(f *fleet, _ *node) {
			f.setOnlyJob(edited(job, keys))
			sleep(time.Hour)
			f.setOnlyJob(job)
		}
	}
	for name, gap := range map[string]func(*fleet, *node){
		"disabled":          change(object{"enabled": false}),
		"rescheduled":       change(object{"schedule": notDue}),
		"excepted date":     change(object{"except": "2000-01-01"}),
		"own limit":         change(object{"command": "3000000", "sla": object{"maxTimeSinceSuccessSeconds": 7200}}),
		"within maxRuntime": change(object{"command": "3000000", "sla": object{"maxRuntimeSeconds": 7200}}),
		"paused":            func(_ *fleet, n *node) { n.mustPost("/jobs/j/pause", nil) },
		"paused everywhere": func(_ *fleet, n *node) { n.mustPost("/jobs/j/pause?scope=cluster", nil) },
		"tolerated failures": func(f *fleet, _ *node) {
			tolerant := edited(job, object{"sla": object{"maxConsecutiveFailures": 10}})
			f.setOnlyJob(edited(tolerant, object{"command": failsSoon}))
			sleep(time.Hour)
			f.setOnlyJob(tolerant)
		},
		"cancelled": func(_ *fleet, n *node) {
			sleep(6 * time.Minute)
			for range 4 {
				n.mustPost("/jobs/j/cancel", nil)
				sleep(10 * time.Minute)
			}
		},
		"health.except": func(f *fleet, _ *node) {
			f.setFile("health.yaml", object{"health": object{"except": []string{"j*"}}})
			f.setOnlyJob(edited(job, object{"command": hangs}))
		},
		"switched off with onMissed": func(f *fleet, n *node) {
			f.setOnlyJob(edited(job, object{"onMissed": "run-once"}))
			n.shutDown()
			sleep(2 * day)
			n.start()
		},
		"slow before the recent runs": func(f *fleet, n *node) {
			change(object{"command": "720000"})(f, n)
			sleep(9 * time.Hour)
			f.setOnlyJob(edited(job, object{"command": "1800000"}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			life(t, t.TempDir(), 0, job, func(f *fleet, n *node) {
				sleep(15 * time.Minute)
				gap(f, n)
				f.expectOpen(80 * time.Minute)
				f.expectNoMessage()
			})
		})
	}
}

func TestPollingSensorIsNotOverdue(t *testing.T) {
	life(t, t.TempDir(), 0, object{"schedule": notDue, "command": "0"}, func(f *fleet, _ *node) {
		for _, command := range []string{"0", failsSoon} {
			f.setFile("jobs.yaml", object{"dags": []object{{"name": "d", "schedule": "*/10 * * * *", "tasks": []object{
				{"id": "start", "command": "0"},
				{"id": "wait", "type": "sensor", "command": command, "dependsOn": []string{"start"}},
			}}}})
			sleep(45 * time.Minute)
		}
		f.expectNoMessage()
	})
}

func TestRunKilledAtShutdownIsAProblemUnlessItIsAService(t *testing.T) {
	testutil.Costly(t)
	for policy, want := range map[string][]string{"Allow": {"cancelled a j"}, "Forbid": nil, "Replace": nil} {
		t.Run(policy, func(t *testing.T) {
			life(t, t.TempDir(), 0, object{"schedule": daily, "command": hangs, "concurrencyPolicy": policy}, func(f *fleet, n *node) {
				f.setFile("stop.yaml", object{"shutdownTimeout": 30})
				sleep(10 * time.Minute)
				switch policy {
				case "Forbid":
					f.expectOpen(day, "long-run a j")
				case "Replace":
					f.expectOpen(day)
				}
				n.shutDown()
				n.start()
				f.expectOpen(2*time.Minute, want...)
			})
		})
	}
}

func TestRebootJobIsAServiceEvenIfItOnceSucceeded(t *testing.T) {
	job := object{"schedule": "@reboot", "command": "0"}
	life(t, t.TempDir(), 0, job, func(f *fleet, n *node) {
		sleep(time.Minute)
		f.setFile("stop.yaml", object{"shutdownTimeout": 30})
		f.setOnlyJob(edited(job, object{"command": hangs}))
		for range 2 {
			n.shutDown()
			n.start()
			f.expectOpen(2 * time.Minute)
		}
	})
}

func TestKilledJobRecoversByStayingUpOnlyIfItHasNeverSucceeded(t *testing.T) {
	for name, c := range map[string]struct {
		first string
		want  []string
	}{
		"never succeeded": {hangs, nil},
		"once succeeded":  {"0", []string{"cancelled a j"}},
	} {
		t.Run(name, func(t *testing.T) {
			job := object{"schedule": "manual", "command": c.first}
			life(t, t.TempDir(), 0, job, func(f *fleet, n *node) {
				f.setFile("stop.yaml", object{"shutdownTimeout": 30})
				n.mustPost("/jobs/j/start", nil)
				sleep(time.Minute)
				f.setOnlyJob(edited(job, object{"command": hangs}))
				n.mustPost("/jobs/j/start", nil)
				sleep(time.Minute)
				n.shutDown()
				n.start()
				sleep(time.Minute)
				n.mustPost("/jobs/j/start", nil)
				f.expectOpen(14*time.Minute, "cancelled a j")
				f.expectOpen(3*time.Minute, c.want...)
				n.mustPost("/jobs/j/cancel", nil)
				f.expectOpen(2*time.Minute, c.want...)
			})
		})
	}
}

func TestGracePeriodBeginsAfterAnAllowedWaitForASlot(t *testing.T) {
	holder := object{"name": "holder", "schedule": "manual", "command": "3600000", "uses": []string{"db"}}
	job := object{"name": "j", "schedule": "*/10 * * * *", "command": "0", "uses": []string{"db"}, "concurrencyPolicy": "Forbid", "startingDeadlineSeconds": 7200}
	life(t, t.TempDir(), time.Second, object{"schedule": notDue, "command": "0"}, func(f *fleet, n *node) {
		f.setFile("jobs.yaml", object{"limits": object{"db": 1}, "jobs": []object{holder, job}})
		sleep(15 * time.Minute)
		n.mustPost("/jobs/holder/start", nil)
		f.setFile("jobs.yaml", object{"limits": object{"db": 1}, "jobs": []object{holder, edited(job, object{"command": hangs})}})
		f.expectOpen(74 * time.Minute) // The job has waited for 55 minutes, and has been running for 14.
		f.expectNoMessage()
		f.expectOpen(3*time.Minute, "no-success a j")
	})
}

func TestOnlyASuccessOfTheNewestFiringEndsAFailure(t *testing.T) {
	job := object{"schedule": "5 * * * *", "command": "10000"}
	life(t, t.TempDir(), 0, job, func(f *fleet, n *node) {
		sleep(10 * time.Minute)
		f.setOnlyJob(edited(job, object{"command": failsSoon}))
		f.expectOpen(time.Hour, "failure a j")
		f.setOnlyJob(job)

		n.mustPost("/jobs/j/start", nil)
		sleep(time.Second)
		n.mustPost("/jobs/j/cancel", nil)
		f.expectOpen(2*time.Minute, "failure a j")
		n.mustPost("/jobs/j/firings/2000-01-01T01:05:00Z/start?again=true", nil)
		f.expectOpen(2*time.Minute, "failure a j")
		n.mustPost("/jobs/j/firings/2000-01-01T02:05:00Z/start?again=true", nil)
		f.expectOpen(2 * time.Minute)
	})
}

func TestSuccessOfLastYearStillCounts(t *testing.T) {
	for name, schedule := range map[string]string{"yearly": "5 1 1 1 *", "once": "5 1 1 1 * 2000"} {
		t.Run(name, func(t *testing.T) {
			data, job := t.TempDir(), object{"schedule": schedule, "command": "0"}
			for _, at := range []time.Duration{0, 365*day + 2*time.Hour} { // 2000 is a leap year.
				life(t, data, at, job, func(f *fleet, _ *node) { f.expectOpen(10 * time.Minute) })
			}
		})
	}
}

func TestLongBackfillDoesNotChangeTheVerdict(t *testing.T) {
	for command, want := range map[string][]string{"0": nil, failsSoon: {"failure a j"}} {
		job := object{"schedule": "5 * * * *", "command": "0"}
		life(t, t.TempDir(), 0, edited(job, object{"command": command}), func(f *fleet, n *node) {
			f.expectOpen(30*time.Minute, want...)
			f.setOnlyJob(job)
			first := time.Date(1999, 12, 28, 0, 5, 0, 0, time.UTC)
			for hours := range time.Duration(55) {
				n.mustPost("/jobs/j/firings/"+first.Add(hours*time.Hour).Format(time.RFC3339)+"/start?again=true", nil)
				sleep(time.Second)
			}
			f.expectOpen(2*time.Minute, want...)
		})
	}
}

func TestPausesDoNotHideAHangingRun(t *testing.T) {
	job := object{"schedule": "*/5 * * * *", "command": "0", "concurrencyPolicy": "Forbid"}
	life(t, t.TempDir(), 0, job, func(f *fleet, n *node) {
		sleep(9 * time.Minute)
		f.setOnlyJob(edited(job, object{"command": hangs}))
		for range 3 {
			sleep(10 * time.Minute)
			n.mustPost("/jobs/j/pause", nil)
			sleep(5 * time.Minute)
			n.mustPost("/jobs/j/resume", nil)
		}
		f.expectOpen(2*time.Minute, "no-success a j")
	})
}

func TestDrainOfAllNodesOfAJobIsAnIntendedGap(t *testing.T) {
	inPlaces(t, "lease", func(f *fleet) {
		f.setFile("health.yaml", object{"health": object{"minGrace": "1m"}})
		f.setOnlyJob(object{"schedule": "*/5 * * * *", "command": "0"})
		sleep(6 * time.Minute)
		for _, n := range f.hosts {
			n.mustPost("/drain?force=true&node="+n.name, nil)
		}
		sleep(16 * time.Minute)
		f.victim.mustPost("/undrain?node="+f.victim.name, nil)
		sleep(2 * time.Minute)
		if sent := f.sentProblems(); len(sent) > 0 {
			f.t.Errorf("onProblem has %q, want nothing", summaries(sent))
		}
	})
}

// The nodes of the job are drained one after the other, so one of them can always run it.
func TestRollingDrainDoesNotExtendTheGracePeriod(t *testing.T) {
	inPlaces(t, "lease", func(f *fleet) {
		f.setFile("health.yaml", object{"health": object{"minGrace": "5m"}})
		job := object{"schedule": everyMinute, "command": "0", "nodes": []string{sharedTag}, "concurrencyPolicy": "Replace"}
		f.setOnlyJob(job)
		sleep(time.Minute)
		f.setOnlyJob(edited(job, object{"command": hangs}))
		f.spare.mustPost("/drain?node="+f.spare.name, nil)
		sleep(4 * time.Minute)
		f.spare.mustPost("/undrain?node="+f.spare.name, nil)
		sleep(10 * time.Second)
		f.victim.mustPost("/drain?node="+f.victim.name, nil)
		sleep(150 * time.Second)
		if sent := summaries(f.sentProblems()); len(sent) != 1 || !strings.Contains(sent[0], api.CodeNoSuccess) {
			f.t.Errorf("onProblem has %q, want the overdue job", sent)
		}
	})
}
